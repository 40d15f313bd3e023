// node/report/story.hpp: what goes on in the cluster as this node sees it, in words for `status`.
// Threads: the I/O thread.
#pragma once

#include <string>
#include <vector>

#include "protocol/packets.hpp"
#include "replication/replica.hpp"

namespace bellwether::node {

// Why a node that is in doubt takes no part, and for whom it waits (consensus.md OC3).
std::string why_in_doubt(const replication::Replica& replica);

// Why this node knows of no leader; empty while it knows one.
std::string why_nobody_leads(const replication::Replica& replica, NodeId self);

// What is under way: a change of the members or of the leader that is not done yet.
std::vector<std::string> changes_under_way(const replication::Replica& replica);

// One line: what this member is and who leads, without numbers that change with every message.
std::string in_short(const StatusAnswer& status);

// Returns a clause for each voter that lacks the leader's first uncommitted entry. Each clause begins with "; ".
std::string obstacles_to_commit(const replication::Replica& replica, NodeId self);

}  // namespace bellwether::node
