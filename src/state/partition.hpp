// state/partition.hpp: a partition's offsets, and which stored batches hold them (docs/internals/compaction.md, RT13).
//
//     first         new_copy.end    old_copy.end    pass_end        next
//       |   new copy     |    old copy    |       as produced        |
//
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "protocol/entry.hpp"
#include "protocol/topic_ids.hpp"
#include "state/offset_gaps.hpp"

namespace bellwether::state {

// A generation holds the batches that one compaction pass has copied. Storage keeps them like a partition of their own.
struct Generation {
  // The id is 0 if there is no such generation.
  PartitionId id{};
  // The generation replaces all offsets before this one. During its pass, this is the cursor.
  Offset end = 0;
  // The batches lie within [first, next).
  Offset first = 0;
  Offset next = 0;
  std::uint64_t bytes = 0;
  // No batch was first appended after this time.
  std::uint64_t latest_ms = 0;
  bool has_tombstones = false;

  bool exists() const { return id != PartitionId{}; }
};

// The batches with the offsets [first, end) are stored under `id`.
struct StoredRange {
  PartitionId id{};
  Offset first = 0;
  Offset end = 0;
};

struct Partition {
  TopicId topic_id = messages_log;
  // Clients know the partition by this number within its topic.
  std::uint32_t number = 0;
  PartitionId id = messages_part;
  // The topic has deleted the messages before this offset (LG6). A member may have dropped more of them.
  Offset first = 0;
  Offset next = 0;
  // This is the stored size of all that was ever appended. For `messages` the count begins when the cluster reaches logs_level.
  std::uint64_t bytes = 0;
  OffsetGaps gaps = {};

  // The new copy exists only during a pass, and becomes the old one when it reaches `pass_end`.
  Generation new_copy = {};
  Generation old_copy = {};
  Offset pass_end = 0;
  // The last pass has ended at this time. Before the first one, this is when the topic began to compact.
  std::uint64_t passed_ms = 0;
  // About this many of `bytes` lie before copied_end().
  std::uint64_t passed_bytes = 0;

  // The oldest open transaction has its first record at this offset.
  std::optional<Offset> held_from = {};
  // The last abort marker ends at this offset, and so does the abort list (TX11). It is 0 without any.
  Offset aborts_end = 0;
  // This many offsets at the end hold only markers and the records of open or aborted transactions.
  Offset uncommitted_tail = 0;
  // These offsets had no committed message, so a consumer positioned among them loses nothing when they are deleted (TX22).
  OffsetRange empty_range = {};

  // Returns the last stable offset, at which committed reads end (TX9).
  Offset last_stable_offset() const { return std::max(first, held_from.value_or(next)); }
  // Returns the end of the last record that is committed or in no transaction. Lag counts up to here (TX12).
  Offset committed_end() const { return next - uncommitted_tail; }
  void note_empty(OffsetRange range);
  // Returns the end of the deleted messages if the partition begins at `first_kept`. A consumer from there on has lost none.
  Offset deleted_end(Offset first_kept) const;

  // From this offset on, the batches are those that the producers sent.
  Offset copied_end() const { return std::max(new_copy.end, old_copy.end); }
  // Returns the first offset that a member can read. The member's retention flags have dropped the offsets before `dropped(id)` under
  // each id. Offsets that were dropped from a replaced range do not count (RT11).
  template <typename Dropped>
  Offset first_kept(const Dropped& dropped) const {
    // During a catch-up the member may have dropped offsets that its state does not know yet.
    const Offset of_produced = std::min(dropped(id), next);
    if (of_produced > copied_end()) return std::max(first, of_produced);
    const Offset of_old = old_copy.exists() ? std::min(dropped(old_copy.id), old_copy.end) : 0;
    if (of_old > new_copy.end) return std::max(first, of_old);
    return std::max(first, new_copy.exists() ? std::min(dropped(new_copy.id), new_copy.end) : 0);
  }
  // Returns the first range that may have a batch from `offset` on that was appended at `since_ms` or later.
  StoredRange range_at(Offset offset, std::uint64_t since_ms = 0) const;
  // Estimates the bytes of the messages from `offset` on, by their share of all offsets.
  std::uint64_t estimate_bytes_from(Offset offset) const;

  // These two functions take a batch with a compaction step. A step that begins a pass gives the new copy the id `unused`.
  bool fits(const Batch& batch) const;
  void apply(const Batch& batch, PartitionId unused);

  void encode_copies(FieldWriter& out) const;
  // Returns false if the copies contradict the partition, or have an id from `unused` on.
  bool decode_copies(FieldReader& in, PartitionId unused);
};
using Part = Partition;

}  // namespace bellwether::state
