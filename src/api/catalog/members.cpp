#include "api/catalog/members.hpp"

#include <variant>

#include "transport/address.hpp"

namespace bellwether::catalog {

std::string Members::host_of(NodeId member) const {
  const auto host = hosts.find(member);
  return host == hosts.end() ? std::string() : host->second;
}

Members members_of(service::Service& service) {
  Members members;
  const Packet answer = service.status();
  const auto* status = std::get_if<StatusAnswer>(&answer);
  if (status == nullptr) return members;
  members.self = status->id;
  members.leads = status->role == MemberRole::leader;
  for (const MemberStatus& member : status->members) {
    members.hosts[member.id] =
        transport::parse_address(member.address).value_or(transport::HostAndPort()).host;
    if (member.learner) members.learners.insert(member.id);
    if (!member.reachable && std::chrono::milliseconds(member.unreachable_ms) >= Members::silent_after)
      members.silent.insert(member.id);
  }
  return members;
}

}  // namespace bellwether::catalog
