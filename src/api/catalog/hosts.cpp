#include "api/catalog/hosts.hpp"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>

#include "protocol/error_answer.hpp"

namespace bellwether::catalog {
namespace {

std::optional<Host> host_in(const Instance& record) {
  const auto at = record.place_of_host_check();
  if (!at) return std::nullopt;
  return Host{record.member, record.service.external_node, record.service.checks[*at].client,
              record.states[*at].session};
}

// An index is missing if a check has moved to another service, whose step came first.
bool is_stored_as(const state::Store& store, const Instance& stored, const Instance& wanted) {
  const auto records = records_of(wanted);
  return records == records_of(stored) && std::ranges::all_of(records, [&](const auto& record) {
           const KeyRecord* present = store.keys().present(record.first);
           return present != nullptr && present->value == record.second.value;
         });
}

bool misleads(const Instance& stored, const Instance& wanted) {
  const Service& was = stored.service;
  const Service& is = wanted.service;
  return (wanted.health() == Health::critical && stored.health() != Health::critical) ||
         std::tie(was.name, was.address, was.port) != std::tie(is.name, is.address, is.port);
}

// A step is one transaction, and should not hold up the writes of others.
class HostStep {
 public:
  bool is_full() const { return instances_ >= instances_max || bytes_ >= bytes_max; }
  void remove(Instance stored) {
    ++instances_;
    change_.before.push_back(std::move(stored));
  }
  void write(Instance wanted) {
    ++instances_;
    for (const auto& [key, record] : records_of(wanted)) bytes_ += key.size() + record.value.size();
    change_.after.push_back(std::move(wanted));
  }
  void replace(Instance stored, Instance wanted) {
    change_.before.push_back(std::move(stored));
    write(std::move(wanted));
  }
  Change& change() { return change_; }

 private:
  static constexpr std::size_t instances_max = 32;
  static constexpr std::size_t bytes_max = 256UL * 1024;

  Change change_;
  std::size_t instances_ = 0;
  std::size_t bytes_ = 0;
};

std::unexpected<ErrorAnswer> catalog_is_full(std::size_t limit, const std::string& what) {
  return std::unexpected(refusal(ErrorCode::store_full,
                                 "the cluster has " + std::to_string(limit) + " " + what + " already",
                                 "deregister those that are not needed"));
}

// Only a renewal changes the finding of the host's check.
Instance with_stored_finding(Instance record, const Instance& stored) {
  const auto from = stored.place_of_host_check();
  const auto to = record.place_of_host_check();
  if (from && to) record.states[*to] = stored.states[*from];
  return record;
}

}  // namespace

std::optional<Host> find_host(const state::Store& store, NodeId node) {
  const auto record = is_external(node) ? find(store, {{}, node, {}}) : std::nullopt;
  return record ? host_in(*record) : std::nullopt;
}

void visit_hosts(const state::Store& store, const std::function<void(const Host&)>& visit) {
  KeyRange nodes = range_of_members();
  take_instances(store, nodes, [&](const Instance& record) {
    if (const auto host = host_in(record)) visit(*host);
    return true;
  });
}

std::string rival_of(const state::Store& store, const Host& host) {
  const KeyRecord* rival = store.keys().present(key_of_rival(host.id));
  return rival == nullptr || !host.is_alive() || rival->value == host.address ? std::string() : rival->value;
}

// A token with `services` can change the address of any external node, so the check remembers the agent's.
Check host_check(const std::string& address) {
  Check check;
  check.id = host_check_id;
  check.name = "Serf Health Status";
  check.every_ms = host_ttl_ms;
  check.client = address;
  return check;
}

std::string uuid_of_host(std::string_view name) {
  const std::uint64_t hash = number(external_id_of(name));
  return to_string(session_id_of(hash, ~hash));
}

std::string why_not_storable(const std::vector<Instance>& instances) {
  std::set<std::string_view> service_ids;
  std::set<std::string_view> check_ids;
  for (const Instance& instance : instances) {
    const Service& service = instance.service;
    if (!service_ids.insert(service.id).second) return "two services have the id " + service.id;
    const std::size_t checks_max = Registry::checks_max - (service.name.empty() ? 1 : 0);
    if (service.checks.size() > checks_max) {
      return (service.name.empty() ? "a host" : "a service") + std::string(" has at most ") +
             std::to_string(checks_max) + " checks of its own";
    }
    for (const Check& check : service.checks) {
      if (check.id == host_check_id) return "the check id serfHealth is reserved for the agent";
      if (!check_ids.insert(check.id).second) return "two checks have the id " + check.id;
    }
  }
  service_ids.erase("");
  if (service_ids.size() <= host_services_max) return {};
  return "a host has at most " + std::to_string(host_services_max) + " services";
}

std::optional<ErrorAnswer> refuse_other_address(const Host& host, std::string_view address) {
  if (!host.is_alive() || address.empty() || host.address == address) return std::nullopt;
  return refusal(ErrorCode::id_in_use, "the agent at " + host.address + " uses the name " + host.name,
                 "give this agent another --node-name, or stop the other one and wait 15 s");
}

std::vector<Instance> instances_of(HostState state) {
  std::vector<Instance> instances = std::move(state.instances);
  const auto is_of_host = [](const Instance& instance) { return instance.service.name.empty(); };
  if (std::ranges::none_of(instances, is_of_host)) instances.emplace_back();
  std::ranges::partition(instances, is_of_host);
  Instance& record = instances.front();
  record.service.address = state.address;
  record.service.external_uuid = uuid_of_host(state.name);
  record.service.checks.insert(record.service.checks.begin(), host_check(state.address));
  record.states.insert(record.states.begin(), CheckState());
  for (Instance& instance : instances) {
    instance.member = external_id_of(state.name);
    instance.service.external_node = state.name;
    // Without the time, an equal state writes nothing.
    for (CheckState& check : instance.states) check.finding.time_ms = 0;
  }
  return instances;
}

std::vector<Place> places_of_host(const state::Store& store, NodeId node) {
  std::vector<Place> places = places_at_external_node(store, node, Registry::services_max);
  places.insert(places.begin(), {{}, node, {}});
  return places;
}

std::uint64_t fingerprint_of_host(const state::Store& store, NodeId node) {
  constexpr std::uint64_t multiplier = 0x9e37'79b9'7f4a'7c15;
  const std::string kept_alive = key_of({{}, node, {}}) + '\0' + std::string(host_check_id);
  std::uint64_t fingerprint = 0;
  for (const Place& place : places_of_host(store, node)) {
    store.keys().visit_present(range_of(place), [&](const KeyRecordPtr& record) {
      if (record->key != kept_alive) fingerprint = (fingerprint + record->modified) * multiplier;
      return true;
    });
  }
  return fingerprint;
}

Registry::Planned plan_host_in_full_store(std::vector<Instance> found, const std::vector<Instance>& wanted) {
  // The first check of the host's record is the one that the agent renews.
  const bool has_host_failed =
      std::ranges::any_of(wanted.front().states | std::views::drop(1),
                          [](const CheckState& state) { return state.finding.health == Health::critical; });
  const bool is_known = !found.empty() && found.front().service.name.empty();
  const bool hides_failure = has_host_failed && is_known && found.front().health() != Health::critical;
  std::map<std::string_view, const Instance*> by_id;
  for (const Instance& instance : wanted) by_id[instance.service.id] = &instance;
  HostStep step;
  for (Instance& stored : found) {
    if (stored.service.name.empty() || step.is_full()) continue;
    const auto next = by_id.find(stored.service.id);
    if (hides_failure || next == by_id.end() || misleads(stored, *next->second))
      step.remove(std::move(stored));
  }
  if (step.change().before.empty()) return std::nullopt;
  return std::move(step.change());
}

Registry::Planned plan_host(const state::Store& store, std::vector<Instance> found,
                            const std::vector<Instance>& wanted, const std::string& former_address) {
  const Instance& record = wanted.front();
  std::map<std::string, Instance> stored;
  for (Instance& instance : found) stored[instance.service.id] = std::move(instance);
  const auto host = stored.contains("") ? host_in(stored[""]) : std::nullopt;
  const bool is_other = host && host->address != former_address;
  if (auto taken = is_other ? refuse_other_address(*host, record.service.address) : std::nullopt)
    return std::unexpected(*std::move(taken));
  if (!stored.contains("") &&
      size_of(store, range_of_external_nodes()).records >= Registry::external_nodes_max)
    return catalog_is_full(Registry::external_nodes_max, "hosts and external nodes");

  HostStep step;
  std::vector<const Instance*> missing;
  for (const Instance& instance : wanted) {
    auto known = stored.extract(instance.service.id);
    if (!known) {
      missing.push_back(&instance);
    } else if (Instance next = with_stored_finding(instance, known.mapped());
               !step.is_full() && !is_stored_as(store, known.mapped(), next)) {
      step.replace(std::move(known.mapped()), std::move(next));
    }
  }
  for (auto& [id, gone] : stored) {
    if (!step.is_full()) step.remove(std::move(gone));
  }
  // New services come last, so that a full catalog still learns of failures and removals.
  std::size_t services = count_services(store);
  for (const Instance* instance : missing) {
    if (!step.is_full() && (instance == &record || services++ < Registry::services_max))
      step.write(*instance);
  }
  if (!step.change().before.empty() || !step.change().after.empty()) return std::move(step.change());
  if (missing.empty()) return std::nullopt;
  return catalog_is_full(Registry::services_max, "services");
}

}  // namespace bellwether::catalog
