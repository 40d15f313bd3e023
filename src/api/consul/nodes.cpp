#include "api/consul/nodes.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "api/catalog/hosts.hpp"
#include "api/consul/json_text.hpp"
#include "api/http/request.hpp"
#include "base/hex.hpp"

namespace bellwether::consul {

std::string name_of_node(NodeId id) { return catalog::name_of_member(id); }

std::string name_of_node(const catalog::Instance& instance) {
  const std::string& name = instance.service.external_node;
  return name.empty() ? name_of_node(instance.member) : name;
}

Nodes::Nodes(service::Service& service) : datacenter_(service.datacenter()) {
  Packet answer = service.status();
  if (auto* status = std::get_if<StatusAnswer>(&answer)) status_ = std::move(*status);
}

Nodes Nodes::with_external(const state::Store& store) const {
  Nodes nodes = *this;
  nodes.records_.emplace(store, false);
  return nodes;
}

const catalog::Instance& Nodes::external(NodeId id) const {
  static const catalog::Instance none;
  return records_ && catalog::is_external(id) ? records_->of(id) : none;
}

std::string Nodes::own_host_name() const {
  const MemberStatus* host = find(catalog::own_host_id);
  return host == nullptr ? std::string() : host->name;
}

std::string Nodes::name_of(NodeId id) const {
  if (catalog::is_external(id)) return external(id).service.external_node;
  return id == catalog::own_host_id ? own_host_name() : name_of_node(id);
}

const MemberStatus* Nodes::find(NodeId id) const {
  const auto member = std::ranges::find(status_.members, id, &MemberStatus::id);
  return member == status_.members.end() ? nullptr : &*member;
}

std::optional<NodeId> Nodes::named(std::string_view name) const {
  const auto member = std::ranges::find_if(status_.members, [&](const MemberStatus& one) {
    return http::is_same_word(name_of_node(one.id), name);
  });
  const NodeId id =
      member != status_.members.end() ? member->id : external(catalog::external_id_of(name)).member;
  return id == nobody ? std::nullopt : std::optional(id);
}

transport::HostAndPort Nodes::address_of(NodeId id) const {
  if (catalog::is_external(id)) return {external(id).service.address, 0};
  const MemberStatus* member = find(id);
  return member == nullptr ? transport::HostAndPort()
                           : transport::parse_address(member->address).value_or(transport::HostAndPort());
}

std::string Nodes::uuid_of(NodeId id) const {
  if (catalog::is_external(id)) return external(id).service.external_uuid;
  if (id == catalog::own_host_id) return catalog::uuid_of_host(own_host_name());
  constexpr std::size_t member_digits = 8;
  constexpr std::size_t cluster_digits = 24;
  std::string uuid = hex_of(number(id), member_digits) + status_.cluster.substr(0, cluster_digits);
  uuid.resize(member_digits + cluster_digits, '0');
  for (const std::size_t dash : {8U, 13U, 18U, 23U}) uuid.insert(dash, 1, '-');
  return uuid;
}

std::string Nodes::tagged_addresses_json_of(NodeId id) const {
  const std::string& registered = external(id).service.tagged_addresses;
  return registered.empty() ? json_of_texts({{"lan", host_of(id)}, {"wan", host_of(id)}}) : registered;
}

catalog::Instance Nodes::own_service_of(NodeId id) const {
  catalog::Instance instance;
  instance.member = id;
  instance.service.id = instance.service.name = own_service_name;
  instance.service.port = port_of(id);
  instance.created = instance.modified = 1;
  return instance;
}

std::string Nodes::json_of(NodeId id) const {
  const catalog::Instance& record = external(id);
  JsonWriter writer;
  writer.open_object().text("ID", uuid_of(id));
  writer.text("Node", name_of(id));
  writer.text("Address", host_of(id)).word("Datacenter", datacenter_);
  writer.raw("TaggedAddresses", tagged_addresses_json_of(id)).raw("Meta", json_of_texts(meta_of(id)));
  writer.number("CreateIndex", std::max<Revision>(record.created, 1));
  writer.number("ModifyIndex", std::max<Revision>(record.modified, 1)).close_object();
  return text_of(writer);
}

// Consul's members gossip, and tell which versions of that protocol they speak. Typed clients insist on these numbers.
std::string Nodes::member_json_of(NodeId id) const {
  constexpr int alive = 1;
  constexpr int failed = 4;
  const MemberStatus* member = find(id);
  JsonWriter writer;
  writer.open_object().text("Name", name_of(id)).text("Addr", host_of(id)).number("Port", port_of(id));
  // Nomad takes what precedes the colon in `build` for the version, and derives the features from it.
  writer.open_object("Tags").word("role", id == catalog::own_host_id ? "node" : "consul");
  writer.word("dc", datacenter_).word("segment", "");
  writer.word("build", "1.15.0:bellwether").word("vsn", "2").close_object();
  writer.number("Status", member != nullptr && hears(*member) ? alive : failed);
  writer.number("ProtocolMin", 1).number("ProtocolMax", 5).number("ProtocolCur", 2);
  writer.number("DelegateMin", 2).number("DelegateMax", 5).number("DelegateCur", 4).close_object();
  return text_of(writer);
}

}  // namespace bellwether::consul
