// replication/room.hpp: how much room there is on this node's disk, as far as the protocol is concerned. No rule of
// safety depends on it: who takes an entry says so, and who takes none is one that did not hear of it.
// Source:  consensus.md S5, H3.
#pragma once

#include <algorithm>
#include <variant>

#include "protocol/entry.hpp"

namespace bellwether::replication {

enum class Room {
  enough,
  // Only the kept space is left. Messages are refused, and everything else goes on.
  kept,
  low,  // nothing new is begun here, and another one should lead; what a leader has appended already still fits
  none,  // only the reserve is left: promises, truncations, and entries that bring no messages
};

// Clients bring as many of these as they like; of all others there are few, and the reserve is for them.
inline bool fills_disks(const Entry& entry) {
  if (const auto* commands = std::get_if<Commands>(&entry.content)) {  // the leader's own make room
    return std::ranges::any_of(commands->groups,
                               [](const CommandGroup& group) { return group.caller != no_caller; });
  }
  // Transactions have to end even on a full disk (TX15). The leader bounds the other operations that pass here.
  if (const auto* batch = std::get_if<Batch>(&entry.content)) {
    const auto extends_a_transaction = [](const txn::PlacedOperation& placed) {
      return std::holds_alternative<txn::Add>(placed.operation) ||
             std::holds_alternative<txn::Stage>(placed.operation);
    };
    return batch->operations.empty() || !std::ranges::all_of(batch->groups, &Group::is_marker) ||
           std::ranges::any_of(batch->operations, extends_a_transaction);
  }
  return std::holds_alternative<RegisterProducer>(entry.content) ||
         std::holds_alternative<SetLog>(entry.content) || std::holds_alternative<RemoveLog>(entry.content) ||
         std::holds_alternative<TrimLog>(entry.content);
}

}  // namespace bellwether::replication
