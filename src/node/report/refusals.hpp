// node/report/refusals.hpp: why a request was not done, in words for a person and in the codes of the closed list.
// Source: consensus.md P8.
#pragma once

#include <string>

#include "protocol/error_answer.hpp"
#include "replication/output.hpp"
#include "replication/replica.hpp"

namespace bellwether::node {

std::optional<LeaderInfo> leader_info(const replication::Replica& replica);
LeaderInfo member_info(const replication::Replica& replica, NodeId id);

// Whether so many voters have been silent for so long that their start is hardly under way any more: for 100 rounds of
// heartbeats, 10 s by default.
bool is_long_without_majority(const replication::Replica& replica);

// What a person can do while there is no majority. Names the last resort only when waiting is unlikely to help.
std::string way_out(const replication::Replica& replica);

// What the core refused, completed with what the node knows: who leads, who is missing.
ErrorAnswer explain(const replication::Refused& refused, const replication::Replica& replica);

// The voters that did not answer in the last whole round. This node is never one of them.
std::vector<LeaderInfo> missing_voters(const replication::Replica& replica);

// The voters that have no room for messages on their disks. This node may be one of them.
std::vector<LeaderInfo> voters_without_room(const replication::Replica& replica, NodeId self);

std::string names_of(const std::vector<LeaderInfo>& members);  // "node 2 (127.0.0.1:8002) and node 3 (…)"

}  // namespace bellwether::node
