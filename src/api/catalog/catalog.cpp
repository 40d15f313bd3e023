#include "api/catalog/catalog.hpp"

#include <algorithm>
#include <initializer_list>
#include <set>
#include <span>

#include "base/ascii.hpp"
#include "base/checksum.hpp"
#include "base/parse_integer.hpp"

namespace bellwether::catalog {
namespace {

constexpr char separator = '\0';
constexpr std::string_view service_word = "service";
constexpr std::string_view service_id_word = service_id_prefix.substr(1, service_id_prefix.size() - 2);
constexpr std::string_view check_id_word = "check-id";
constexpr std::string_view spelling_word = "spelling";
constexpr std::string_view left_word = "left";
constexpr std::string_view rival_word = "rival";
constexpr std::string_view external_node_word = "external-node";
constexpr std::string_view external_service_word = "external-service";
constexpr std::string_view external_check_word = "external-check";
constexpr std::size_t parts_of_service = 4;
constexpr std::uint64_t external_bit = std::uint64_t{1} << 63;

// Every part stands behind a separator, so a key begins with one.
std::string joined(std::initializer_list<std::string_view> parts) {
  std::string key;
  for (const std::string_view part : parts) {
    key += separator;
    key += part;
  }
  return key;
}

std::string prefix_of(std::initializer_list<std::string_view> parts) { return joined(parts) + separator; }

std::vector<std::string_view> parts_of(std::string_view key) {
  std::vector<std::string_view> parts;
  while (!key.empty()) {
    key.remove_prefix(1);
    const std::string_view part = key.substr(0, key.find(separator));
    parts.push_back(part);
    key.remove_prefix(part.size());
  }
  return parts;
}

std::string text_of(NodeId member) { return std::to_string(number(member)); }

NodeId member_in(std::string_view text) { return NodeId{leading_integer<std::uint64_t>(text)}; }

// A finding stands behind the service that it belongs to.
void add_finding(Instance& instance, std::string_view check, const KeyRecord& record) {
  const auto at = instance.place_of_check(check);
  auto finding = read_finding(record.value);
  if (at && finding)
    instance.states[*at] = {*std::move(finding), record.holder, record.created, record.modified};
}

std::optional<Instance> instance_in(NodeId member, const KeyRecord& record) {
  auto service = read_service(record.value);
  if (!service) return std::nullopt;
  Instance instance;
  instance.member = member;
  instance.service = *std::move(service);
  instance.created = record.created;
  instance.modified = record.modified;
  instance.origin = Origin{record.flags};
  for (const Check& check : instance.service.checks) {
    CheckState state;
    state.created = state.modified = record.modified;
    if (check.kind == Check::Kind::ttl) state.finding.output = "no client has reported within the TTL";
    instance.states.push_back(std::move(state));
  }
  if (const auto at = instance.place_of_host_check())
    instance.states[*at].finding.output = "Agent not live or unreachable";
  return instance;
}

Place place_in_check_index(NodeId member, std::string_view value) {
  const auto end = std::min(value.find(separator), value.size() - 1);
  return {std::string(value.substr(0, end)), member, std::string(value.substr(end + 1))};
}

std::uint64_t checksum_of(std::string_view text) { return Checksum::of(std::as_bytes(std::span(text)), 0); }

}  // namespace

NodeId external_id_of(std::string_view node_name) {
  return NodeId{checksum_of(ascii::lower_case(node_name)) | external_bit};
}

bool is_external(NodeId node) { return (number(node) & external_bit) != 0; }

Health Instance::health() const {
  Health worst = Health::passing;
  for (const CheckState& state : states) worst = std::max(worst, state.finding.health);
  return worst;
}

bool Instance::has_own_check() const {
  return !service.name.empty() && std::ranges::any_of(service.checks, [](const Check& check) {
    return check.kind != Check::Kind::maintenance;
  });
}

std::optional<std::size_t> Instance::place_of_check(std::string_view id) const {
  const auto found = std::ranges::find(service.checks, id, &Check::id);
  if (found == service.checks.end()) return std::nullopt;
  return static_cast<std::size_t>(found - service.checks.begin());
}

std::optional<std::size_t> Instance::place_of_host_check() const {
  const auto at = is_external(member) && service.name.empty() ? place_of_check(host_check_id) : std::nullopt;
  return at && service.checks[*at].kind == Check::Kind::ttl ? at : std::nullopt;
}

void Instance::put_check(Check check, CheckState state) {
  if (const auto at = place_of_check(check.id)) {
    service.checks[*at] = std::move(check);
    states[*at] = std::move(state);
  } else {
    service.checks.push_back(std::move(check));
    states.push_back(std::move(state));
  }
}

void Instance::remove_check(std::size_t at) {
  service.checks.erase(service.checks.begin() + static_cast<std::ptrdiff_t>(at));
  states.erase(states.begin() + static_cast<std::ptrdiff_t>(at));
}

KeyRange range_of_name(std::string_view name) { return keys_with_prefix(prefix_of({service_word, name})); }

KeyRange range_of_all() { return keys_with_prefix(prefix_of({service_word})); }

KeyRange range_of_members() { return range_of_name(""); }

// The range begins with the mark of a failed member, which has no separator after the id.
KeyRange range_of_node(NodeId node) {
  const std::string mark = key_of_failure(node);
  return {mark, mark + static_cast<char>(separator + 1)};
}

std::vector<NodeId> nodes_in(const state::Store& store, const KeyRange& range) {
  std::vector<NodeId> nodes;
  std::set<NodeId> others;
  store.keys().visit_present(range, [&](const KeyRecordPtr& record) {
    const NodeId node = member_in(parts_of(record->key)[2]);
    if (nodes.empty() || nodes.back() != node) nodes.push_back(node);
    if (record->flags == 0) return true;
    if (const auto service = read_service(record->value))
      others.insert(service->also_at.begin(), service->also_at.end());
    return true;
  });
  nodes.insert(nodes.end(), others.begin(), others.end());
  return nodes;
}

KeyRange range_of_spellings(std::string_view name) {
  return keys_with_prefix(prefix_of({spelling_word, ascii::lower_case(name)}));
}

std::vector<KeyRange> ranges_of_any_spelling(const state::Store& store, std::string_view name) {
  const std::string small = ascii::lower_case(name);
  std::set<std::string> spellings{std::string(name), small};
  KeyRange rest = range_of_spellings(name);
  for (bool has_more = true; has_more && spellings.size() <= spellings_max;) {
    std::string_view next;
    store.keys().visit_present(rest, [&](const KeyRecordPtr& record) {
      next = parts_of(record->key)[2];
      return false;
    });
    has_more = !next.empty();
    if (has_more) spellings.emplace(next);
    rest.first = keys_with_prefix(prefix_of({spelling_word, small, next})).end;
  }
  std::vector<KeyRange> ranges;
  for (const std::string& spelling : spellings) ranges.push_back(range_of_name(spelling));
  return ranges;
}

std::string key_of(const Place& place) {
  return joined({service_word, place.name, text_of(place.member), place.id});
}

bool is_key_of_definition(std::string_view key) {
  const auto parts = parts_of(key);
  return parts.size() == parts_of_service && parts.front() == service_word;
}

KeyRange range_of(const Place& place) {
  const std::string key = key_of(place);
  return {key, key + static_cast<char>(separator + 1)};
}

// The overhead that the store counts for a record is about as long as the names of an instance's fields in JSON.
Cost size_of(const state::Store& store, const KeyRange& range) {
  const auto summary = store.keys().summary_of_range(range);
  return {.records = summary.keys, .bytes = summary.bytes};
}

bool take_instances(const state::Store& store, KeyRange& rest, const std::function<bool(Instance&)>& visit) {
  std::optional<Instance> instance;
  const KeyRecord* next = nullptr;
  store.keys().visit_present(rest, [&](const KeyRecordPtr& record) {
    const auto parts = parts_of(record->key);
    if (parts.size() == parts_of_service + 1 && instance) add_finding(*instance, parts.back(), *record);
    if (parts.size() != parts_of_service) return true;
    if (instance && !visit(*instance)) {
      next = record.get();
      return false;
    }
    instance = instance_in(member_in(parts[2]), *record);
    return true;
  });
  if (next == nullptr && (!instance || visit(*instance))) return false;
  rest.first = next == nullptr ? rest.end : next->key;
  return true;
}

std::optional<Instance> find(const state::Store& store, const Place& place) {
  std::optional<Instance> found;
  KeyRange range = range_of(place);
  take_instances(store, range, [&](Instance& instance) {
    found = std::move(instance);
    return true;
  });
  return found;
}

std::vector<Place> places_of_service(const state::Store& store, std::string_view id) {
  std::vector<Place> places;
  store.keys().visit_present(keys_with_prefix(prefix_of({service_id_word, id})), [&](const auto& record) {
    places.push_back({record->value, member_in(parts_of(record->key).back()), std::string(id)});
    return true;
  });
  return places;
}

std::vector<Place> places_of_check(const state::Store& store, std::string_view id) {
  std::vector<Place> places;
  store.keys().visit_present(keys_with_prefix(prefix_of({check_id_word, id})), [&](const auto& record) {
    places.push_back(place_in_check_index(member_in(parts_of(record->key).back()), record->value));
    return true;
  });
  return places;
}

std::optional<Place> place_of_external_service(const state::Store& store, NodeId node, std::string_view id) {
  const KeyRecord* record = store.keys().present(joined({external_service_word, text_of(node), id}));
  if (record == nullptr) return std::nullopt;
  return Place{record->value, node, std::string(id)};
}

std::optional<Place> place_of_external_check(const state::Store& store, NodeId node, std::string_view id) {
  const KeyRecord* record = store.keys().present(joined({external_check_word, text_of(node), id}));
  if (record == nullptr) return std::nullopt;
  return place_in_check_index(node, record->value);
}

std::vector<Place> places_at_external_node(const state::Store& store, NodeId node, std::size_t count_max) {
  std::vector<Place> places;
  const KeyRange range = keys_with_prefix(prefix_of({external_service_word, text_of(node)}));
  store.keys().visit_present(range, [&](const KeyRecordPtr& record) {
    places.push_back({record->value, node, std::string(parts_of(record->key).back())});
    return places.size() < count_max;
  });
  return places;
}

KeyRange range_of_external_nodes() { return keys_with_prefix(prefix_of({external_node_word})); }

KeyRange range_of_external_node(NodeId node) { return one_key(joined({external_node_word, text_of(node)})); }

std::size_t count_services_at_external_node(const state::Store& store, NodeId node) {
  return size_of(store, keys_with_prefix(prefix_of({external_service_word, text_of(node)}))).records;
}

std::size_t count_services(const state::Store& store) {
  return size_of(store, keys_with_prefix(prefix_of({external_service_word}))).records +
         size_of(store, keys_with_prefix(prefix_of({service_id_word}))).records -
         size_of(store, keys_with_prefix(prefix_of({service_id_word, ""}))).records;
}

bool has_service(const state::Store& store, NodeId member, std::string_view id) {
  return store.keys().present(joined({service_id_word, id, text_of(member)})) != nullptr;
}

// A deleted key keeps its record until the history is compacted.
bool had_service(const state::Store& store, NodeId member, std::string_view id) {
  return store.keys().find(joined({service_id_word, id, text_of(member)})) != nullptr ||
         store.keys().present(key_of_leaving(member, id)) != nullptr;
}

Origin stored_origin(const state::Store& store, const Place& place) {
  const KeyRecord* record = store.keys().present(key_of(place));
  return record == nullptr ? Origin::none : Origin{record->flags};
}

bool had_other_endpoint(const state::Store& store, NodeId member, const Place& place) {
  const std::string key = joined({service_id_word, place.id, text_of(member)});
  const KeyRecordPtr* former = store.keys().find(key);
  const KeyRecord* present = store.keys().present(joined({service_id_word, place.id, text_of(place.member)}));
  if (former == nullptr || !(*former)->is_deleted() || present == nullptr) return false;
  std::uint64_t endpoint = 0;
  store.history().visit_after((*former)->modified - 1, [&](const state::Event& event) {
    if (event.after->key == key && event.before) endpoint = event.before->flags;
    return event.after->key != key && event.revision() == (*former)->modified;
  });
  return endpoint != 0 && endpoint != present->flags;
}

std::string key_of_leaving(NodeId member, std::string_view id) {
  return joined({left_word, id, text_of(member)});
}

KeyRange range_of_leavings(std::string_view id) { return keys_with_prefix(prefix_of({left_word, id})); }

std::string key_of_rival(NodeId host) { return joined({rival_word, text_of(host)}); }

std::string key_of_failure(NodeId member) { return joined({service_word, "", text_of(member)}); }

bool is_marked_failed(const state::Store& store, NodeId member) {
  return store.keys().present(key_of_failure(member)) != nullptr;
}

std::vector<NodeId> members_marked_failed(const state::Store& store) {
  constexpr std::size_t parts_of_mark = 3;
  std::vector<NodeId> members;
  store.keys().visit_present(range_of_members(), [&](const KeyRecordPtr& record) {
    if (const auto parts = parts_of(record->key); parts.size() == parts_of_mark)
      members.push_back(member_in(parts.back()));
    return true;
  });
  return members;
}

const Instance& NodeRecords::of(NodeId node) const {
  if (const auto known = cached_.find(node); known != cached_.end()) return known->second;
  cached_.erase(cached_.lower_bound(NodeId{external_bit}), cached_.end());
  Instance& instance = cached_[node] = find(store_, {{}, node, {}}).value_or(Instance());
  for (CheckState& state : instance.states) {
    if (!with_output_) state.finding.output.clear();
  }
  return instance;
}

std::map<std::string, Record> records_of(const Instance& instance) {
  const Service& service = instance.service;
  const std::string member = text_of(instance.member);
  std::map<std::string, Record> records;
  records[key_of(instance.place())] = {encoded(service), no_session,
                                       static_cast<std::uint64_t>(instance.origin)};
  if (!is_external(instance.member)) {
    const std::uint64_t endpoint = instance.origin == Origin::none
                                       ? 0
                                       : checksum_of(service.address + ' ' + std::to_string(service.port));
    records[joined({service_id_word, service.id, member})] = {service.name, no_session, endpoint};
  } else if (!service.name.empty()) {
    records[joined({external_service_word, member, service.id})] = {service.name};
  } else {
    Service node = service;
    node.checks.clear();
    records[joined({external_node_word, member})] = {std::to_string(checksum_of(encoded(node)))};
  }
  if (const std::string small = ascii::lower_case(service.name); small != service.name)
    records[joined({spelling_word, small, service.name, member, service.id})] = {};
  for (std::size_t i = 0; i < service.checks.size(); ++i) {
    const Check& check = service.checks[i];
    const CheckState& state = instance.states[i];
    const std::string index = is_external(instance.member) ? joined({external_check_word, member, check.id})
                                                           : joined({check_id_word, check.id, member});
    records[index] = {service.name + separator + service.id};
    if (check.kind == Check::Kind::ttl && state.session == no_session) continue;
    records[joined({service_word, service.name, member, service.id, check.id})] = {encoded(state.finding),
                                                                                   state.session};
  }
  return records;
}

}  // namespace bellwether::catalog
