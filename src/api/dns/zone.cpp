#include "api/dns/zone.hpp"

#include <algorithm>
#include <asio/ip/address.hpp>
#include <optional>

#include "api/consul/member_health.hpp"
#include "api/consul/registration.hpp"
#include "api/dns/limits.hpp"
#include "api/dns/message.hpp"
#include "base/hex.hpp"
#include "settings/plain_text.hpp"

namespace bellwether::dns {
namespace {

using catalog::Health;
using catalog::Instance;

std::string backwards(std::string_view name) {
  return settings::lower_case(std::string(name.rbegin(), name.rend()));
}

// Returns an empty string for a host name.
std::string address_in(std::string host) {
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  std::error_code error;
  const auto address = asio::ip::make_address(host, error);
  return error ? std::string() : wire_address(address);
}

Host host_at(const std::string& text) {
  const std::string address = address_in(text);
  if (address.size() == 4) return {.ipv4 = address};
  if (!address.empty()) return {.ipv6 = address};
  return wire_name(text).empty() ? Host() : Host{.name = settings::lower_case(text)};
}

// As in Consul, a tagged address replaces the host's own one of that family.
Host with_tagged_addresses(Host host, const std::string& json) {
  for (const std::string& tagged : consul::lan_addresses_in(json)) {
    const std::string address = address_in(tagged);
    if (!address.empty()) (address.size() == 4 ? host.ipv4 : host.ipv6) = address;
  }
  return host;
}

std::string reverse_name_of(std::string_view address) {
  std::string name;
  if (address.size() == 4) {
    for (const char byte : address) name.insert(0, std::to_string(byte & 0xff) + ".");
    return name + "in-addr.arpa";
  }
  for (const char digit : backwards(hex_of_bytes(address))) name += {digit, '.'};
  return name + "ip6.arpa";
}

std::uint16_t saturated(std::uint64_t number) {
  return static_cast<std::uint16_t>(std::min<std::uint64_t>(number, 0xffff));
}

}  // namespace

class Zone::Builder {
 public:
  Builder(Zone& zone, const state::Store& store, const consul::Nodes& members, const ReachedMembers& reached)
      : zone_(zone),
        reached_(reached),
        nodes_(members.with_external(store)),
        health_(store, members, false) {}

  void add_member(NodeId id) {
    const Instance own = nodes_.own_service_of(id);
    const auto number = add_node(own);
    if (number && health_.of(id) == Health::passing) zone_.members_.emplace_back("", *number);
    add_instance(own);
  }

  // Adds the node of the instance, and returns the number of its endpoint.
  std::optional<std::size_t> add_node(const Instance& instance) {
    const std::string name = consul::name_of_node(instance);
    const Endpoint& endpoint = endpoint_of_node(instance);
    add_pointers(endpoint, in_zone(name, "node"));
    const auto number = add(endpoint);
    if (number) zone_.nodes_.emplace_back(backwards(name), *number);
    return number;
  }

  void add_instance(const Instance& instance) {
    const catalog::Service& service = instance.service;
    // As in Consul, an instance whose address is its own DNS name has the address of its node.
    const bool is_at_node =
        service.address.empty() || service.address == service.name + ".service." + zone_.domain_;
    Endpoint endpoint = is_at_node ? endpoint_of_node(instance) : endpoint_at(host_at(service.address), {});
    if (!service.tagged_addresses.empty())
      endpoint.host = number_of(with_tagged_addresses(zone_.hosts_[endpoint.host], service.tagged_addresses));
    if (!is_at_node) add_pointers(endpoint, in_zone(service.name, "service"));
    const Health health = health_.of(instance);
    if (health == Health::critical) return;
    endpoint.port = saturated(service.port);
    endpoint.weight = saturated(health == Health::passing ? service.weight_passing : service.weight_warning);
    const auto number = add(std::move(endpoint));
    if (!number) return;
    Names& tags = zone_.tags_by_service_[settings::lower_case(service.name)];
    tags.emplace_back("", *number);
    for (std::size_t i = 0; i < std::min(service.tags.size(), tags_max); ++i) {
      if (!wire_name(service.tags[i]).empty()) tags.emplace_back(backwards(service.tags[i]), *number);
    }
  }

 private:
  std::string in_zone(const std::string& name, const char* kind) const {
    return wire_name(name + "." + kind + "." + zone_.datacenter_ + "." + zone_.domain_);
  }

  std::size_t number_of(const Host& host) {
    const auto [entry, is_new] = host_numbers_.try_emplace(host, zone_.hosts_.size());
    if (is_new) zone_.hosts_.push_back(host);
    return entry->second;
  }

  Host host_of_node(NodeId node) const {
    Host host = host_at(nodes_.host_of(node));
    if (catalog::is_external(node))
      return with_tagged_addresses(std::move(host), nodes_.tagged_addresses_json_of(node));
    if (host.name.empty()) return host;
    host.owner = node == nodes_.self() ? Host::Owner::self : Host::Owner::member;
    if (const auto reached = reached_.find(node); reached != reached_.end())
      host.last_reached = address_in(reached->second.substr(0, reached->second.rfind(':')));
    return host;
  }

  const Endpoint& endpoint_of_node(const Instance& instance) {
    const auto [entry, is_new] = node_endpoints_.try_emplace(instance.member);
    if (is_new) entry->second = endpoint_at(host_of_node(instance.member), consul::name_of_node(instance));
    return entry->second;
  }

  Endpoint endpoint_at(const Host& host, const std::string& node_name) {
    const std::size_t number = number_of(host);
    if (host.is_alias()) return {wire_name(host.name), number, number};
    std::string target = node_name.empty() ? "" : in_zone(node_name, "node");
    if (target.empty()) target = in_zone(hex_of_bytes(host.ipv4.empty() ? host.ipv6 : host.ipv4), "addr");
    return {std::move(target), number, number};
  }

  // The first owner of an address keeps it, and nodes are added before services.
  void add_pointers(const Endpoint& endpoint, const std::string& target) {
    const Host& host = zone_.hosts_[endpoint.host];
    for (const std::string* address : {&host.ipv4, &host.ipv6, &host.last_reached}) {
      if (!address->empty() && !target.empty())
        zone_.pointers_.try_emplace(reverse_name_of(*address), target);
    }
  }

  // Returns nullopt for a host that is neither an IP address nor a valid name.
  std::optional<std::size_t> add(Endpoint endpoint) {
    if (endpoint.target.empty()) return std::nullopt;
    const std::size_t number = zone_.size();
    endpoint.target_number = targets_.try_emplace({endpoint.port, endpoint.target}, number).first->second;
    zone_.endpoints_.push_back(std::move(endpoint));
    return number;
  }

  Zone& zone_;
  const ReachedMembers& reached_;
  const consul::Nodes nodes_;
  const consul::MemberHealth health_;
  std::map<Host, std::size_t> host_numbers_;
  std::map<NodeId, Endpoint> node_endpoints_;
  std::map<std::pair<std::uint16_t, std::string>, std::size_t> targets_;
};

Zone::Zone(const state::Store& store, const consul::Nodes& members, std::string domain,
           const ReachedMembers& reached)
    : domain_(std::move(domain)),
      domain_labels_(labels_of(wire_name(domain_))),
      datacenter_(members.datacenter()) {
  Builder builder(*this, store, members, reached);
  for (const MemberStatus& member : members.all()) builder.add_member(member.id);
  KeyRange all = catalog::range_of_all();
  catalog::take_instances(store, all, [&](const Instance& instance) {
    if (!instance.service.name.empty()) {
      builder.add_instance(instance);
    } else if (catalog::is_external(instance.member)) {
      builder.add_node(instance);
    }
    return true;
  });
  std::ranges::sort(nodes_);
  for (auto& [name, tags] : tags_by_service_) {
    std::ranges::sort(tags);
    tags.erase(std::unique(tags.begin(), tags.end()), tags.end());
  }
}

Zone::Found Zone::service(const std::string& name, std::string_view tag) const {
  const auto tags = tags_by_service_.find(name);
  return tags == tags_by_service_.end() ? Found() : find(tags->second, tag);
}

const std::string* Zone::pointer(const std::string& name) const {
  const auto found = pointers_.find(name);
  return found == pointers_.end() ? nullptr : &found->second;
}

Zone::Found Zone::find(const Names& names, std::string_view name) const {
  const std::string key = backwards(name);
  Found found;
  for (const auto& entry : std::ranges::equal_range(names, key, {}, &Names::value_type::first))
    found.endpoints.push_back(&endpoints_[entry.second]);
  const auto child = std::ranges::lower_bound(names, key + '.', {}, &Names::value_type::first);
  found.exists = !found.endpoints.empty() || (child != names.end() && child->first.starts_with(key + '.'));
  return found;
}

}  // namespace bellwether::dns
