#include "api/dns/answer.hpp"

#include <algorithm>
#include <span>
#include <unordered_set>
#include <utility>

#include "api/dns/limits.hpp"
#include "base/join.hpp"
#include "base/parse_integer.hpp"
#include "base/wall_clock.hpp"

namespace bellwether::dns {
namespace {

using Labels = std::span<const std::string>;
using Endpoints = std::vector<const Endpoint*>;

// A meaning is what a name stands for. With `noerror` and nothing else, the name only has children.
struct Meaning {
  Rcode code = Rcode::noerror;
  Endpoints endpoints = {};
  bool is_service = false;
  // A name below `addr` spells out this address.
  std::string address = {};
};

std::string dotted(Labels labels) { return join(labels, "."); }

Meaning meaning_of(Zone::Found found, bool is_service) {
  return {found.exists ? Rcode::noerror : Rcode::nxdomain, std::move(found.endpoints), is_service};
}

Meaning meaning_of_hex(const std::string& hex) {
  if (hex.size() != 8 && hex.size() != 32) return {Rcode::nxdomain};
  Meaning meaning;
  for (std::size_t at = 0; at < hex.size(); at += 2) {
    const auto byte = parse_integer<unsigned>(hex.substr(at, 2), 16);
    if (!byte) return {Rcode::nxdomain};
    meaning.address += static_cast<char>(*byte);
  }
  return meaning;
}

bool has_underscore(const std::string& label) { return label.starts_with('_'); }

Meaning meaning_of_service(const Zone& zone, Labels labels) {
  if (labels.size() == 2 && std::ranges::all_of(labels, has_underscore))
    return meaning_of(zone.service(labels[0].substr(1), labels[1] == "_tcp" ? "" : labels[1].substr(1)),
                      true);
  Zone::Found found = zone.service(labels.back(), dotted(labels.first(labels.size() - 1)));
  // _TAG.service is the parent of _NAME._TAG.service.
  if (labels.size() == 1 && has_underscore(labels[0])) found.exists = true;
  return meaning_of(std::move(found), true);
}

bool is_below(Labels labels, const Zone& zone) {
  const std::size_t depth = zone.domain_labels().size();
  return labels.size() >= depth && std::ranges::equal(labels.last(depth), zone.domain_labels());
}

// A name is SUBJECT.KIND[.DATACENTER[.dc]].DOMAIN. The form of RFC 2782 may leave out the kind.
Meaning meaning_of_name(const Zone& zone, Labels labels) {
  if (!is_below(labels, zone)) return {Rcode::refused};
  labels = labels.first(labels.size() - zone.domain_labels().size());
  const auto kind = std::find_if(labels.rbegin(), labels.rend(), [](std::string_view label) {
    return label == "service" || label == "node" || label == "addr";
  });
  const bool has_kind = kind != labels.rend();
  const Labels subject(labels.begin(),
                       has_kind ? kind.base() - 1 : std::ranges::find_if_not(labels, has_underscore));
  Labels datacenter = labels.subspan(subject.size() + (has_kind ? 1 : 0));
  if (!datacenter.empty() && datacenter.back() == "dc") datacenter = datacenter.first(datacenter.size() - 1);
  if (datacenter.size() > 1) return {Rcode::nxdomain};
  if (!datacenter.empty() && datacenter[0] != zone.datacenter())
    return {subject.empty() ? Rcode::nxdomain : Rcode::servfail};
  if (subject.empty()) return {};
  if (!has_kind || *kind == "service") return meaning_of_service(zone, subject);
  return *kind == "node" ? meaning_of(zone.node(dotted(subject)), false) : meaning_of_hex(dotted(subject));
}

Type type_of(const std::string& address) { return address.size() == 4 ? Type::a : Type::aaaa; }

bool selects(Type asked, Type type) { return asked == type || asked == Type::any; }

Record soa_of(const Zone& zone) {
  constexpr std::uint64_t refresh = 3600, retry = 600, expire = 86'400, negative_ttl = 0;
  std::string data = wire_name("ns." + zone.domain()) + wire_name("hostmaster." + zone.domain());
  for (const std::uint64_t seconds : {wall_clock_ms() / 1000, refresh, retry, expire, negative_ttl})
    data += wire_number(seconds, 4);
  return {wire_name(zone.domain()), Type::soa, std::move(data)};
}

class Resolution {
 public:
  Resolution(const Zone& zone, const Query& query, const AddressesOfName& addresses_of_name, Random& random,
             Response& response)
      : zone_(zone),
        query_(query),
        addresses_of_name_(addresses_of_name),
        random_(random),
        response_(response) {}

  Rcode run();

 private:
  // A sink returns false if it takes no more records.
  using Sink = std::function<bool(const Record&)>;

  void add_apex();
  void add_instances(Endpoints endpoints);
  void find_addresses(const std::string& owner, Meaning meaning, Type type, const Sink& sink);
  // Returns false if none of the endpoints has any address.
  bool add_addresses(const std::string& owner, Endpoints endpoints, Type type, const Sink& sink);
  void add_alias(const std::string& owner, Endpoints endpoints, Type type, const Sink& sink);
  void follow_target(const Endpoint& endpoint, Type type, const Sink& sink);
  const Host& host_of(const Endpoint& endpoint) const { return zone_.hosts()[endpoint.host]; }
  bool is_in_zone(const Host& host) const { return is_below(labels_of(wire_name(host.name)), zone_); }
  std::vector<std::string> addresses_of(const Host& host) const;
  std::vector<Record> additional_for(const Endpoint& endpoint);
  // Removes a random endpoint, so that a short response shuffles no more endpoints than it holds.
  const Endpoint& draw(Endpoints& endpoints);

  const Zone& zone_;
  const Query& query_;
  const AddressesOfName& addresses_of_name_;
  Random& random_;
  Response& response_;
  int aliases_ = 0;
};

Rcode Resolution::run() {
  const std::vector<std::string> labels = labels_of(query_.name);
  Meaning meaning = meaning_of_name(zone_, labels);
  const Rcode code = meaning.code;
  if (code == Rcode::servfail) return code;
  if (code == Rcode::refused) {
    const std::string* target = zone_.pointer(dotted(labels));
    if (target == nullptr) return code;
    if (selects(query_.type, Type::ptr)) response_.add({query_.name, Type::ptr, *target});
    return Rcode::noerror;
  }
  if (labels == zone_.domain_labels()) {
    add_apex();
  } else if (query_.type == Type::srv && meaning.is_service) {
    add_instances(std::move(meaning.endpoints));
  } else {
    find_addresses(query_.name, std::move(meaning), query_.type,
                   [this](const Record& record) { return response_.add(record); });
  }
  if (response_.is_empty()) response_.add_authority(soa_of(zone_));
  return code;
}

void Resolution::add_apex() {
  if (selects(query_.type, Type::soa)) response_.add({query_.name, Type::soa, soa_of(zone_).data});
  if (!selects(query_.type, Type::ns)) return;
  Endpoints members = zone_.live_members().endpoints;
  constexpr int name_servers = 3;
  for (int i = 0; i < name_servers && !members.empty(); ++i) {
    const Endpoint& member = draw(members);
    response_.add({query_.name, Type::ns, member.target}, additional_for(member));
  }
}

void Resolution::add_instances(Endpoints endpoints) {
  constexpr std::uint64_t priority = 1;
  std::vector<bool> seen(zone_.size());
  Record record{query_.name, Type::srv, {}};
  while (!endpoints.empty()) {
    const Endpoint& endpoint = draw(endpoints);
    if (seen[endpoint.target_number]) continue;
    seen[endpoint.target_number] = true;
    record.data = wire_number(priority) + wire_number(endpoint.weight) + wire_number(endpoint.port);
    record.data += endpoint.target;
    if (!response_.add(record, additional_for(endpoint))) return;
  }
}

void Resolution::find_addresses(const std::string& owner, Meaning meaning, Type type, const Sink& sink) {
  if (!meaning.address.empty() && selects(type, type_of(meaning.address)))
    sink({owner, type_of(meaning.address), meaning.address});
  if (meaning.endpoints.empty() || !(selects(type, Type::a) || type == Type::aaaa || type == Type::cname))
    return;
  // Duplicates go before the shuffle, or a host with many instances would come first more often.
  std::vector<bool> seen(zone_.hosts().size());
  Endpoints distinct;
  for (const Endpoint* one : meaning.endpoints) {
    if (!seen[one->host]) distinct.push_back(one);
    seen[one->host] = true;
  }
  // A CNAME excludes all other records. It is also the last resort for a member whose name does not resolve here.
  const auto is_alias = [this](const Endpoint* one) { return host_of(*one).is_alias(); };
  if (std::ranges::all_of(distinct, is_alias) || !add_addresses(owner, distinct, type, sink))
    add_alias(owner, std::move(distinct), type, sink);
}

bool Resolution::add_addresses(const std::string& owner, Endpoints endpoints, Type type, const Sink& sink) {
  bool has_any = false;
  std::size_t names = 0;
  std::unordered_set<std::string> added;
  for (Record record{owner, type, {}}; !endpoints.empty();) {
    const Host& host = host_of(draw(endpoints));
    if (host.is_alias() && ++names > response_hosts_max) continue;
    for (const std::string& address : addresses_of(host)) {
      has_any = true;
      record.type = type_of(address);
      record.data = address;
      if (selects(type, record.type) && added.insert(address).second && !sink(record)) return true;
    }
  }
  return has_any;
}

void Resolution::add_alias(const std::string& owner, Endpoints endpoints, Type type, const Sink& sink) {
  // One name that does not resolve should not fail a share of the lookups while other names do.
  const Endpoint* chosen = &draw(endpoints);
  for (std::size_t tried = 1; tried < response_hosts_max && !endpoints.empty(); ++tried) {
    if (is_in_zone(host_of(*chosen)) || !addresses_of(host_of(*chosen)).empty()) break;
    chosen = &draw(endpoints);
  }
  const std::string target = wire_name(host_of(*chosen).name);
  if (sink({owner, Type::cname, target}) && type != Type::cname && target != owner)
    follow_target(*chosen, type, sink);
}

void Resolution::follow_target(const Endpoint& endpoint, Type type, const Sink& sink) {
  const Host& host = zone_.hosts()[endpoint.target_host];
  if (host.is_alias() && is_in_zone(host)) {
    if (++aliases_ <= aliases_max)
      find_addresses(endpoint.target, meaning_of_name(zone_, labels_of(endpoint.target)), type, sink);
    return;
  }
  for (const std::string& address : addresses_of(host)) {
    if (selects(type, type_of(address)) && !sink({endpoint.target, type_of(address), address})) return;
  }
}

std::vector<std::string> Resolution::addresses_of(const Host& host) const {
  std::vector<std::string> addresses;
  if (!host.name.empty() && (host.owner != Host::Owner::registration || !is_in_zone(host)))
    addresses = addresses_of_name_(host);
  // The system's resolver sorts the addresses, which would send all clients to the same one. The generator is
  // copied, so that the result of a lookup does not change which endpoints are drawn after it.
  std::shuffle(addresses.begin(), addresses.end(), Random(random_));
  for (const std::string* fixed : {&host.ipv4, &host.ipv6}) {
    if (fixed->empty()) continue;
    std::erase_if(addresses, [&](const std::string& address) { return address.size() == fixed->size(); });
    addresses.push_back(*fixed);
  }
  return addresses;
}

std::vector<Record> Resolution::additional_for(const Endpoint& endpoint) {
  std::vector<Record> records;
  // A target with many addresses would crowd out its own SRV record, so the client has to ask for them.
  follow_target(endpoint, Type::any, [&](const Record& record) {
    records.push_back(record);
    return records.size() <= additional_records_max;
  });
  if (records.size() > additional_records_max) records.clear();
  return records;
}

const Endpoint& Resolution::draw(Endpoints& endpoints) {
  const Endpoint* drawn = std::exchange(endpoints[random_() % endpoints.size()], endpoints.back());
  endpoints.pop_back();
  return *drawn;
}

}  // namespace

Rcode answer(const Zone& zone, const Query& query, const AddressesOfName& addresses_of_name, Random& random,
             Response& response) {
  return Resolution(zone, query, addresses_of_name, random, response).run();
}

}  // namespace bellwether::dns
