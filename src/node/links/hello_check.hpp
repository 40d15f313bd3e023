// node/links/hello_check.hpp: whether a node that says hello may speak for the member that it claims to be
// (consensus.md section 3, "Link"). A function from values to a value: no socket, no clock.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "protocol/packets.hpp"
#include "state/floor.hpp"
#include "state/state_machine.hpp"

namespace bellwether::node {

// The members' protocol that this release speaks. The higher version is also the level of the logs that it
// understands. The lower one makes a program below the floor refuse this node's hello, too (KV17).
constexpr std::uint32_t version_min = state::floor_level;
constexpr std::uint32_t version_max = state::newest_level;

// Who this node is, as far as a hello is concerned.
struct OwnName {
  std::string cluster;
  std::uint64_t epoch = 0;
  std::vector<std::string> former;  // as at this start; who greets is told
  std::string key;
  NodeId id = nobody;
  std::uint64_t incarnation = 0;  // random at each start
  std::string address;
  std::uint32_t priority = 0;
  std::string name;  // what people call this member
  std::string outside_address = {};
  std::string rack = {};
  std::string release = {};
  std::vector<std::string> shared_flags = {};
};

Hello hello_to(const OwnName& own, NodeId to);

// Returns the error for a member whose release lacks the level of the log.
ErrorAnswer refusal_of_older_release(NodeId member, std::uint32_t level);

// `decided`: what is final, so that only a decided removal turns a former member away (X3), and only a decided recovery
// a member of the cluster before it (F3). A stranger with the cluster's key is let in: it may be a member of whom this node has not heard yet
// (M4).
std::optional<ErrorAnswer> refusal_of(const Hello& hello, const OwnName& own, const state::Tables& decided);

}  // namespace bellwether::node
