// ctl/cluster/reachable_members.hpp: finds out at which address this machine reaches each member, which may be a published port
// or a tunnel.
// Threads: one.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "ctl/options.hpp"
#include "protocol/packets.hpp"

namespace bellwether::ctl {

struct FoundMembers {
  // The keys are the addresses that have responded.
  std::map<std::string, StatusAnswer> statuses;
  // A member has listed these addresses, but from this machine they lead to another cluster.
  std::vector<std::string> foreign;
};

// Asks the named addresses, and then the members that they list.
FoundMembers find_members(const Options& options);

// Gives each member an address at which it responds, if there is one.
// Errors: the only known address of a member leads to another cluster.
Result<std::vector<MemberStatus>> with_reachable_addresses(const Options& options,
                                                           std::vector<MemberStatus> members);

}  // namespace bellwether::ctl
