// api/catalog/members.hpp: the members of the cluster as one of them sees them at one moment.
// Threads: made on the I/O thread, and a value from then on.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>

#include "protocol/ids.hpp"
#include "service/service.hpp"

namespace bellwether::catalog {

struct Members {
  static constexpr std::chrono::seconds silent_after{10};

  NodeId self = nobody;
  bool leads = false;
  std::map<NodeId, std::string> hosts;  // of all members
  std::set<NodeId> silent;
  // These members never vote. They usually stand in for the Consul agent of their host.
  std::set<NodeId> learners;

  // Returns an empty text if there is no such member.
  std::string host_of(NodeId member) const;
  bool is_absent(NodeId member) const { return silent.contains(member) || !hosts.contains(member); }
  // Returns whether this member runs the checks of services that were registered at that one.
  bool looks_after(NodeId member) const { return member == self || (leads && is_absent(member)); }
  friend bool operator==(const Members&, const Members&) = default;
};

Members members_of(service::Service& service);

}  // namespace bellwether::catalog
