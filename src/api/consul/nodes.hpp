// api/consul/nodes.hpp: the members and external nodes of Consul's catalogue. A member is called node-1.
// Threads: made on the I/O thread, and a value from then on.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/catalog/catalog.hpp"
#include "protocol/ids.hpp"
#include "protocol/packets.hpp"
#include "service/service.hpp"
#include "transport/address.hpp"

namespace bellwether::consul {

std::string name_of_node(NodeId id);
std::string name_of_node(const catalog::Instance& instance);

// Consul's servers are a service of their own, and some tools look for it.
constexpr std::string_view own_service_name = "consul";

class Nodes {
 public:
  explicit Nodes(service::Service& service);
  // Returns a copy that also knows the external nodes of the store.
  Nodes with_external(const state::Store& store) const;

  const std::string& datacenter() const { return datacenter_; }
  NodeId self() const { return status_.id; }
  // Returns the name of the host if these are the nodes of an agent, and an empty string at a member.
  std::string own_host_name() const;
  std::string name_of(NodeId id) const;
  // Returns true for an external node that an agent has announced.
  bool is_host(NodeId id) const { return external(id).place_of_host_check().has_value(); }
  bool has_leader() const { return status_.leader.has_value(); }
  const std::vector<MemberStatus>& all() const { return status_.members; }
  const MemberStatus* find(NodeId id) const;                 // null: it is no member any more
  std::optional<NodeId> named(std::string_view name) const;  // nullopt: there is no such node
  bool hears(const MemberStatus& member) const { return member.reachable || member.id == self(); }
  std::string host_of(NodeId id) const { return address_of(id).host; }  // empty: it is no member any more
  std::uint64_t port_of(NodeId id) const { return address_of(id).port; }
  // The id of a node is a UUID made of the member's id and the cluster's. Lists of Consul's show its first eight digits.
  std::string uuid_of(NodeId id) const;
  std::string tagged_addresses_json_of(NodeId id) const;
  // Members have no metadata. The result is valid until a call for another node.
  const catalog::NamedTexts& meta_of(NodeId id) const { return external(id).service.meta; }
  // Returns the member's instance of the service `consul`.
  catalog::Instance own_service_of(NodeId id) const;
  std::string json_of(NodeId id) const;
  // Returns the member as the calls of an agent show it.
  std::string member_json_of(NodeId id) const;

 private:
  transport::HostAndPort address_of(NodeId id) const;
  // Returns an empty instance for a member.
  const catalog::Instance& external(NodeId id) const;

  std::string datacenter_;
  StatusAnswer status_;
  std::optional<catalog::NodeRecords> records_;
};

}  // namespace bellwether::consul
