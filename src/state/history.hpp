// state/history.hpp: the changes of the key-value store since the compacted revision, in order. Watches report these changes, and a
// read at an earlier revision undoes them (docs/internals/store.md, KV6).
// Threads: none, no lock. Copying costs nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/cost.hpp"
#include "protocol/ids.hpp"
#include "protocol/key_record.hpp"
#include "state/key_tree.hpp"
#include "state/tree.hpp"

namespace bellwether::state {

// An event is one change of one key. A revision has at most one event for each key.
struct Event {
  KeyRecordPtr after;   // a tombstone for a deletion
  KeyRecordPtr before;  // null for a new key

  Revision revision() const { return after->modified; }
};

struct HistoryLimits {
  std::uint64_t events_max = 100'000;
  std::uint64_t bytes_max = 16 * 1024 * 1024;
  // Events of so short a time ago stay in spite of these limits, as long as the history has no more than `room_bytes`.
  std::uint64_t recent_ms = 5'000;
  std::uint64_t room_bytes = 64 * 1024 * 1024;
};

class History {
 public:
  // A compaction of more events would be a large command, which makes the commands after it wait.
  static constexpr std::uint64_t events_dropped_at_once = 1'000;

  // The events must ascend by revision, and follow those that the history already has.
  void add(std::vector<Event> events);
  void drop_upto(Revision revision);

  std::uint64_t events() const { return blocks_.summary().events; }
  std::uint64_t bytes() const { return blocks_.summary().bytes; }
  // Returns the cost of dropping the events up to that revision. All events of the affected blocks count.
  Cost cost_upto(Revision revision) const;
  // Returns the total size of all values that were written or replaced here. It differs between members, so it is not encoded.
  std::uint64_t changed_bytes() const { return changed_bytes_; }
  // Returns the revision up to which the history should be compacted, or nullopt if it is within the limits. Events up to `begun` do
  // not count, because they are already being compacted. The events after `aged` count as recent.
  std::optional<Revision> compaction_due(const HistoryLimits& limits, Revision begun, Revision aged) const;

  // Calls `visit` with each event after that revision, in their order, until it returns false.
  template <typename Visit>
  void visit_after(Revision revision, const Visit& visit) const {
    blocks_.visit(
        {}, [&](const BlockOrder::Summary& summary) { return summary.last > revision; },
        [&](const BlockPtr& block) {
          for (const Event& event : block->events) {
            if (event.revision() > revision && !visit(event)) return false;
          }
          return true;
        });
  }
  // Reverts the changes after that revision in `keys`.
  void undo(KeyTree& keys, Revision revision) const;

 private:
  // A block holds the events of one log entry, or as many of them as can be freed quickly (docs/internals/calm.md, CA5).
  struct Block {
    std::vector<Event> events;  // not empty
    // A revision may fill many blocks, in which `part` ascends. The first block has `part` 0 or begins with an earlier revision.
    std::uint64_t part = 0;
    std::uint64_t bytes = 0;
    // This size includes the replaced values, which only the history keeps alive.
    std::uint64_t kept_bytes = 0;
  };
  using BlockPtr = std::shared_ptr<const Block>;
  struct BlockOrder {
    using Item = BlockPtr;
    using Key = std::pair<Revision, std::uint64_t>;
    struct Summary {
      Revision first = std::numeric_limits<Revision>::max();
      Revision last = 0;
      std::uint64_t events = 0;
      std::uint64_t bytes = 0;
      std::uint64_t kept_bytes = 0;
    };
    static Key key_of(const Item& block) { return {block->events.front().revision(), block->part}; }
    static std::size_t weight_of(const Item& block) {
      return block->events.size() + block->kept_bytes / 4096;
    }
    static Summary summary_of(const Item& block);
    static Summary join(const Summary& left, const Summary& right);
  };

  void put_blocks(std::vector<Event> events);

  Tree<BlockOrder> blocks_;
  std::uint64_t changed_bytes_ = 0;
};

}  // namespace bellwether::state
