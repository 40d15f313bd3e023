// storage/part_index.hpp: lists, for each partition, the entries of one segment that have its messages. The topic `messages` has no
// list: its offsets are in the points of the SegmentIndex. The records' timestamps are indexed for all topics.
// Bounds:  56 bytes for each entry and partition, or for each batch if these have 1 KiB on average.
// Threads: none, no lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "protocol/entry.hpp"
#include "protocol/topic_ids.hpp"
#include "storage/format/timestamp_index.hpp"

namespace bellwether::storage {

// The entries [first, end).
struct EntryRun {
  Index first = 0;
  Index end = 0;

  friend bool operator==(const EntryRun&, const EntryRun&) = default;
};

// A point leads to the record of an entry with messages of one partition, or directly to one batch in such an entry.
struct PartPoint {
  enum class Kind : std::uint8_t { entry, plain_batch, record_batch };

  Index index = 0;
  std::uint64_t position = 0;  // in the log
  Offset offset = 0;           // of the first message
  std::uint32_t count = 0;
  std::uint32_t bytes = 0;
  Kind kind = Kind::entry;
  // Only the point of a batch has its entry's time, and the result of sum_of_batch().
  std::uint64_t time_ms = 0;
  std::uint64_t sum = 0;

  Offset next() const { return offset + count; }
  friend bool operator==(const PartPoint&, const PartPoint&) = default;
};

// The entry's ballot seeds the sum, so a batch fails its check if another leader has replaced its entry.
std::uint64_t sum_of_batch(const Bytes& batch, const Ballot& ballot);

// Looks for a partition's entries among `entries` that have messages from `offset` on.
struct PartQuery {
  PartitionId part{};
  Offset offset = 0;
  EntryRun entries;
  std::size_t points_max = 1;
};

// What one segment answers to a PartQuery.
struct PartFinding {
  // The segment has such entries, and their messages begin at this offset or later.
  std::optional<Offset> begins;
  std::vector<PartPoint> points;  // the first ones
  // No entry up to this one is wanted. It is 0 if the segment has nothing before the offset.
  Index passed = 0;
  std::vector<EntryRun> unread;  // all of the segment, as in PartIndex
};

class PartIndex {
 public:
  using Lists = std::unordered_map<PartitionId, std::vector<PartPoint>>;

  void append(Index index, const Entry& entry, std::uint64_t position);
  // These entries cannot be read, so they may have messages of any partition.
  void append_unread(const EntryRun& entries);
  void truncate(Index from);

  bool is_empty() const { return lists_.empty() && unread_.empty(); }
  PartFinding find(const PartQuery& query) const;
  const Lists& lists() const { return lists_; }  // none is empty
  const std::vector<EntryRun>& unread() const { return unread_; }
  // For an index that is read from its file, list by list. The list is not empty.
  void put_list(PartitionId partition, std::vector<PartPoint> list);
  // Returns nullopt if some entries could not be read, or if the index is from a file that lacks the timestamps.
  const std::optional<TimestampIndex>& timestamps() const { return timestamps_; }
  void put_timestamps(std::optional<TimestampIndex> timestamps) { timestamps_ = std::move(timestamps); }

 private:
  void append_batches(Index index, const Entry& entry, std::uint64_t position);

  Lists lists_;
  std::vector<EntryRun> unread_;
  std::optional<TimestampIndex> timestamps_ = TimestampIndex();
  Index last_ = 0;  // no list has a later entry
};

}  // namespace bellwether::storage
