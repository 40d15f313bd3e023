// protocol/urgent_messages.hpp: says which messages between members overtake entries (consensus.md M6).
#pragma once

#include <variant>

#include "protocol/messages.hpp"

namespace bellwether {

// Returns a read round (Q2) that names no entry, and so fits the member's log whenever it arrives.
inline Accept bare_read_round(Ballot ballot, Index decided, std::uint64_t read) {
  Accept accept{.ballot = ballot, .entries = {}, .decided = decided, .read = read};
  accept.entries.end = 1;
  return accept;
}

// The question of L4 to a member with an empty log names no entry either, but it says that nothing is decided.
inline bool is_bare_read_round(const Message& message) {
  const auto* accept = std::get_if<Accept>(&message);
  return accept != nullptr && accept->entries.end == 1 && accept->decided > 0;
}

inline bool is_urgent(const Message& message) {
  return std::holds_alternative<HeartbeatRequest>(message) ||
         std::holds_alternative<HeartbeatReply>(message) || std::holds_alternative<ReadIndexReply>(message) ||
         is_bare_read_round(message);
}

}  // namespace bellwether
