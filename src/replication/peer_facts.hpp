// replication/peer_facts.hpp: what a node knows about one member, apart from that member's log.
// Threads: values.
#pragma once

#include <cstdint>
#include <optional>

#include "replication/room.hpp"
#include "replication/stability.hpp"

namespace bellwether::replication {

struct PeerFacts {
  // Only whole rounds count, so this is nullopt before the first one with the member, and for this node itself.
  std::optional<std::uint64_t> silent_heartbeats;
  Stability stability;
  // The member has last reported these two. Its reports do not tell `Room::none` from `Room::low`.
  Room room = Room::enough;
  bool reaches_majority = true;
  // The member's acknowledgements have reported at worst this in the running round.
  Room room_in_round = Room::enough;
  // The member's disk will soon be full of messages. This node knows that about itself, too.
  bool has_scarce_space = false;
  // The bytes that this node sends to the member do not arrive at the moment (E21).
  bool is_link_stuck = false;
  // Parts of a large message have arrived from the member in the running round (M5).
  bool is_sending = false;
  // This is the clock in the member's last heartbeat reply, minus this node's ticks at its arrival, modulo 2^64.
  std::optional<std::uint64_t> clock_offset = {};
};

}  // namespace bellwether::replication
