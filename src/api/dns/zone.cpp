#include "api/dns/zone.hpp"

#include <algorithm>
#include <asio/ip/address.hpp>
#include <optional>

#include "api/consul/member_health.hpp"
#include "api/dns/limits.hpp"
#include "api/dns/message.hpp"
#include "settings/plain_text.hpp"
#include "transport/network.hpp"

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
  const auto address = transport::plain(asio::ip::make_address(host, error));
  if (error) return {};
  const auto text = [](const auto& bytes) { return std::string(bytes.begin(), bytes.end()); };
  return address.is_v4() ? text(address.to_v4().to_bytes()) : text(address.to_v6().to_bytes());
}

std::string hex_of(std::string_view address) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string hex;
  for (const char byte : address) hex += {digits[(byte >> 4) & 0xf], digits[byte & 0xf]};
  return hex;
}

std::string reverse_name_of(std::string_view address) {
  std::string name;
  if (address.size() == 4) {
    for (const char byte : address) name.insert(0, std::to_string(byte & 0xff) + ".");
    return name + "in-addr.arpa";
  }
  for (const char digit : backwards(hex_of(address))) name += {digit, '.'};
  return name + "ip6.arpa";
}

std::uint16_t saturated(std::uint64_t number) {
  return static_cast<std::uint16_t>(std::min<std::uint64_t>(number, 0xffff));
}

}  // namespace

class Zone::Builder {
 public:
  Builder(Zone& zone, const state::Store& store, const consul::Nodes& members)
      : zone_(zone), nodes_(members.with_external(store)), health_(store, members, false) {}

  void add_member(NodeId id) {
    const Instance own = nodes_.own_service_of(id);
    const auto number = add_node(own);
    if (number && health_.of(id) == Health::passing) zone_.members_.emplace_back("", *number);
    add_instance(own);
  }

  // Adds the node of the instance, and returns the number of its endpoint.
  std::optional<std::size_t> add_node(const Instance& instance) {
    const std::string name = consul::name_of_node(instance);
    const Endpoint endpoint = endpoint_at(nodes_.host_of(instance.member), name);
    add_pointer(endpoint.address, in_zone(name, "node"));
    const auto number = add(endpoint);
    if (number) zone_.nodes_.emplace_back(backwards(name), *number);
    return number;
  }

  void add_instance(const Instance& instance) {
    const catalog::Service& service = instance.service;
    // As in Consul, an instance whose address is its own DNS name has the address of its node.
    const bool is_at_node =
        service.address.empty() || service.address == service.name + ".service." + zone_.domain_;
    Endpoint endpoint = is_at_node
                            ? endpoint_at(nodes_.host_of(instance.member), consul::name_of_node(instance))
                            : endpoint_at(service.address, {});
    if (!is_at_node) add_pointer(endpoint.address, in_zone(service.name, "service"));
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
    return wire_name(name + "." + kind + ".dc1." + zone_.domain_);
  }

  Endpoint endpoint_at(const std::string& host, const std::string& node_name) const {
    Endpoint endpoint{address_in(host), {}};
    if (endpoint.address.empty()) return {{}, wire_name(host)};
    if (!node_name.empty()) endpoint.target = in_zone(node_name, "node");
    if (endpoint.target.empty()) endpoint.target = in_zone(hex_of(endpoint.address), "addr");
    return endpoint;
  }

  // The first owner of an address keeps it, and nodes are added before services.
  void add_pointer(const std::string& address, std::string target) {
    if (!address.empty() && !target.empty())
      zone_.pointers_.try_emplace(reverse_name_of(address), std::move(target));
  }

  // Returns nullopt for a host that is neither an IP address nor a valid name.
  std::optional<std::size_t> add(Endpoint endpoint) {
    if (endpoint.target.empty()) return std::nullopt;
    const std::size_t number = zone_.size();
    endpoint.address_number = addresses_.try_emplace(endpoint.address, number).first->second;
    endpoint.target_number = targets_.try_emplace({endpoint.port, endpoint.target}, number).first->second;
    zone_.endpoints_.push_back(std::move(endpoint));
    return number;
  }

  Zone& zone_;
  const consul::Nodes nodes_;
  const consul::MemberHealth health_;
  std::map<std::string, std::size_t> addresses_;
  std::map<std::pair<std::uint16_t, std::string>, std::size_t> targets_;
};

Zone::Zone(const state::Store& store, const consul::Nodes& members, std::string domain)
    : domain_(std::move(domain)), domain_labels_(labels_of(wire_name(domain_))) {
  Builder builder(*this, store, members);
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
