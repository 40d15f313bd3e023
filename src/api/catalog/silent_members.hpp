// api/catalog/silent_members.hpp: what follows in the store when a member is silent, comes back or is removed (docs/internals/services.md, SV5 and SV6).
// Threads: no state.
#pragma once

#include <chrono>
#include <cstddef>
#include <set>
#include <vector>

#include "api/catalog/catalog.hpp"
#include "protocol/packets.hpp"

namespace bellwether::catalog {

// A session without a TTL ends when its member has been silent for so long. Neither an upgrade nor the reboot of a machine takes
// that time.
constexpr std::chrono::minutes dead_after{5};

// A host is removed when it has been critical for so long, as in Consul (docs/internals/agent.md, AG10).
constexpr std::chrono::hours host_removed_after{72};

// The members as their leader sees them.
struct Roll {
  std::set<NodeId> members;
  std::set<NodeId> heard;
  std::set<NodeId> failed;
  std::set<NodeId> dead;
  std::set<NodeId> removed;

  friend bool operator==(const Roll&, const Roll&) = default;
};

// Returns whether the member leads, and hears a majority of the voters.
bool leads_majority(const StatusAnswer& status);
// A member that was cut off itself has heard nobody. So silence counts only for the time that it has led a majority without a break.
// Only its `fellows` count as removed, the members that it has known. The members of a backup are none of them, so a restored cluster
// keeps their sessions, and their services that have an address.
Roll roll_of(const StatusAnswer& status, std::chrono::milliseconds led_for, const std::set<NodeId>& fellows);

struct Chores {
  // The I/O thread begins each chore, so it gets no more than this many of a kind at a time.
  static constexpr std::size_t of_a_kind_max = 32;

  std::vector<NodeId> to_mark_failed;
  std::vector<NodeId> to_unmark;
  std::vector<SessionId> to_end;
  std::vector<Place> to_remove;
  std::vector<Place> to_hand_over;
  // This list is complete, and is no chore by itself.
  std::set<NodeId> critical_hosts;

  bool is_empty() const {
    return to_mark_failed.empty() && to_unmark.empty() && to_end.empty() && to_remove.empty() &&
           to_hand_over.empty();
  }
};

// Returns true for a session that has no TTL, and depends on the health of its member or host.
bool ends_with_its_node(const Session& session);

Cost size_of_chores(const state::Store& store);
Chores chores_in(const state::Store& store, const Roll& roll);

}  // namespace bellwether::catalog
