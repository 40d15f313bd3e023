#include "api/consul/nodes.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "api/consul/json_text.hpp"
#include "api/http/request.hpp"

namespace bellwether::consul {

std::string name_of_node(NodeId id) { return "node-" + std::to_string(number(id)); }

Nodes::Nodes(service::Service& service) {
  Packet answer = service.status();
  if (auto* status = std::get_if<StatusAnswer>(&answer)) status_ = std::move(*status);
}

const MemberStatus* Nodes::find(NodeId id) const {
  const auto member = std::ranges::find(status_.members, id, &MemberStatus::id);
  return member == status_.members.end() ? nullptr : &*member;
}

std::optional<NodeId> Nodes::named(std::string_view name) const {
  const auto member = std::ranges::find_if(status_.members, [&](const MemberStatus& one) {
    return http::is_same_word(name_of_node(one.id), name);
  });
  return member == status_.members.end() ? std::nullopt : std::optional(member->id);
}

transport::HostAndPort Nodes::address_of(NodeId id) const {
  const MemberStatus* member = find(id);
  return member == nullptr ? transport::HostAndPort()
                           : transport::parse_address(member->address).value_or(transport::HostAndPort());
}

std::string Nodes::uuid_of(NodeId id) const {
  constexpr std::size_t member_digits = 8;
  constexpr std::size_t cluster_digits = 24;
  std::string uuid(member_digits, '0');
  std::uint64_t left = number(id);
  for (auto digit = uuid.rbegin(); digit != uuid.rend(); ++digit, left /= 16)
    *digit = "0123456789abcdef"[left % 16];
  uuid += status_.cluster.substr(0, cluster_digits);
  uuid.resize(member_digits + cluster_digits, '0');
  for (const std::size_t dash : {8, 13, 18, 23}) uuid.insert(dash, 1, '-');
  return uuid;
}

std::string Nodes::json_of(NodeId id) const {
  const std::string host = host_of(id);
  JsonWriter writer;
  writer.open_object().word("ID", uuid_of(id)).word("Node", name_of_node(id)).text("Address", host);
  writer.word("Datacenter", "dc1");
  writer.open_object("TaggedAddresses").text("lan", host).text("wan", host).close_object();
  writer.raw("Meta", "{}").number("CreateIndex", 1).number("ModifyIndex", 1).close_object();
  return text_of(writer);
}

// Consul's members gossip, and tell which versions of that protocol they speak. Typed clients insist on these numbers.
std::string Nodes::member_json_of(NodeId id) const {
  constexpr int alive = 1;
  constexpr int failed = 4;
  const MemberStatus* member = find(id);
  JsonWriter writer;
  writer.open_object().word("Name", name_of_node(id)).text("Addr", host_of(id)).number("Port", port_of(id));
  writer.raw("Tags", R"({"role":"consul","dc":"dc1"})");
  writer.number("Status", member != nullptr && hears(*member) ? alive : failed);
  writer.number("ProtocolMin", 1).number("ProtocolMax", 5).number("ProtocolCur", 2);
  writer.number("DelegateMin", 2).number("DelegateMax", 5).number("DelegateCur", 4).close_object();
  return text_of(writer);
}

}  // namespace bellwether::consul
