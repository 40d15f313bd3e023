// state/live_table.hpp: which stored batches a decided state still needs (docs/internals/retention.md, RT1 and
// RT2). A batch that is dead in one table is dead in all later tables, so an old table is safe to use.
// Threads: a value.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/topic_ids.hpp"

namespace bellwether::state {

class Tables;

// The batches that are stored under `id` are live if they have an offset from `first` on.
struct LiveRange {
  PartitionId id{};
  // Clients know the batches as those of this partition. It differs from `id` for a compacted copy (RT13).
  PartitionId partition{};
  Offset first = 0;
  // The node's retention flags do not apply (RT11).
  bool is_exempt = false;
  // This is the topic's `retention.bytes`, if that applies (RT19).
  std::optional<std::uint64_t> retain_bytes = {};
  // The batches expire at this age, unless it is 0.
  std::uint64_t retain_ms = 0;

  // Returns true if the topic compacts, or if the range is a copy from when it did.
  bool is_of_compaction() const { return is_exempt || id != partition; }
  friend bool operator==(const LiveRange&, const LiveRange&) = default;
};

struct LiveTable {
  // The table says nothing about entries after this one.
  Index index = 0;
  std::vector<LiveRange> ranges;  // ascending by id

  // Returns null if nothing with this id is live. An abort list has the range of its partition, so each of its items
  // lives exactly as long as the marker at the same offset (TX11).
  const LiveRange* find(PartitionId id) const;
};

LiveTable live_table_of(const Tables& decided);

}  // namespace bellwether::state
