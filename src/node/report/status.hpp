// node/report/status.hpp: what this node says about itself and the members: status, members, leader.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>

#include "node/report/link_watch.hpp"
#include "node/report/security_watch.hpp"
#include "protocol/packets.hpp"
#include "replication/replica.hpp"

namespace bellwether::node {

struct StatusSource {
  const replication::Replica& replica;
  NodeId self = nobody;
  std::chrono::milliseconds heartbeat{100};
  std::string cluster;  // a new member's log may not have got to its name yet
  const SecurityWatch* door = nullptr;
  // Why this node gets no link to a member, in that member's words.
  const std::map<NodeId, std::string>* refusals = nullptr;
  // What people call the members, as far as this node has heard from them since its start.
  const std::map<NodeId, std::string>* names = nullptr;
  const LinkWatch* links = nullptr;
  // Returns true if the packets to that member's machine get lost.
  std::function<bool(NodeId)> is_cut_off = [](NodeId) { return false; };
};

StatusAnswer status_of(const StatusSource& source, Offset first_offset);
MembersAnswer members_of(const StatusSource& source);
LeaderAnswer leader_of(const StatusSource& source);

}  // namespace bellwether::node
