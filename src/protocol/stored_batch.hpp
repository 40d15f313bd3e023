// protocol/stored_batch.hpp: a decided batch of one partition, as a read extracts it from an entry.
// Threads: immutable once made.
#pragma once

#include <cstdint>

#include "base/bytes.hpp"
#include "protocol/entry.hpp"
#include "protocol/topic_ids.hpp"

namespace bellwether {

struct StoredBatch {
  PartitionId part{};
  Offset offset = 0;        // of its first message
  std::uint32_t count = 0;  // offsets; a copy may have fewer messages
  // The bytes are one record batch of Kafka's. Otherwise each message is a u32 length and its bytes.
  bool is_record_batch = false;
  Index index = 0;            // of its entry
  std::uint64_t time_ms = 0;  // of its first append
  Bytes bytes;
  // Compaction first copied the batch at this time (RT17). It is 0 for a batch as its producer sent it.
  std::uint64_t copied_ms = 0;

  Offset next() const { return offset + count; }
};
using StoredGroup = StoredBatch;

// Returns a batch of the entry at `index` without its bytes. `first` is the offset of its first message.
inline StoredBatch stored_group_of(const Group& group, Offset first, Index index, const Entry& entry) {
  StoredBatch stored{group.part, first, group.count, group.is_record_batch, index, entry.time_ms, {}};
  if (!group.is_copy) return stored;
  stored.time_ms = group.appended_ms();
  stored.copied_ms = group.copied_ms() != 0 ? group.copied_ms() : entry.time_ms;
  return stored;
}

// Returns the header under which a pass stores the batch in its generation.
inline Group copy_of(const StoredBatch& stored, PartitionId generation) {
  return {.producer = ProducerId{stored.time_ms},
          .sequence = stored.copied_ms,
          .count = stored.count,
          .bytes = static_cast<std::uint32_t>(stored.bytes.size()),
          .part = generation,
          .is_record_batch = stored.is_record_batch,
          .is_copy = true,
          .offset = stored.offset};
}

}  // namespace bellwether
