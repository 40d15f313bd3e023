// storage/format/timestamp_index.hpp: the greatest record timestamps in a segment or a packed file. Producers choose
// the timestamps, so they are unordered. The index divides each partition into spans, and has the maximum of each.
// A span is a range of keys: of entries in a segment, and of offsets in a packed file.
//
// Format, little-endian, 36 bytes for each span, ascending by partition and key:
//   u32 partition, u64 first key, u64 the key after the last one, i64 greatest timestamp, u64 unindexed_ms
// Bounds:  a span for each partition in each `spacing_bytes` of the file.
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "protocol/entry.hpp"
#include "protocol/stored_batch.hpp"
#include "protocol/timestamp_filter.hpp"

namespace bellwether::storage {

// This is what is known about the timestamps of some batches.
struct TimestampBound {
  std::int64_t greatest_ms = -1;
  // This is the latest append time of a batch whose timestamps are unknown, or 0 if there is no such batch.
  std::uint64_t unindexed_ms = 0;

  static TimestampBound of(const StoredBatch& batch);
  static TimestampBound unindexed(std::uint64_t appended_ms);

  void raise_to(const TimestampBound& other);
  bool may_pass(const TimestampFilter& filter) const {
    return greatest_ms >= filter.since_ms || (unindexed_ms != 0 && unindexed_ms >= filter.unindexed_since_ms);
  }
  friend bool operator==(const TimestampBound&, const TimestampBound&) = default;
};

class TimestampIndex {
 public:
  static constexpr std::uint64_t spacing_bytes = std::uint64_t{2} * 1024 * 1024;

  // The first function is for a segment, and the second for a packed file. Positions must ascend.
  void add(Index index, const Entry& entry, std::uint64_t position);
  void add(const StoredBatch& batch, std::uint64_t position);
  // A span that begins before `key` keeps its bound, which is then merely too high.
  void truncate(std::uint64_t key);

  // Returns the partition's first key from `from` on that may pass the filter, or nullopt if there is none.
  std::optional<std::uint64_t> first_candidate(PartitionId partition, std::uint64_t from,
                                               const TimestampFilter& filter) const;
  // Returns the bound of all partitions together.
  TimestampBound bound() const;
  bool is_empty() const { return spans_.empty(); }
  std::size_t memory_bytes() const;

  std::string encode() const;
  // Returns nullopt if the bytes are malformed.
  static std::optional<TimestampIndex> decode(std::span<const std::byte> bytes);

 private:
  struct Span {
    std::uint64_t first = 0;
    std::uint64_t end = 0;
    TimestampBound bound = {};
    // The span begins here in the file. Only the writer needs this, so it is not stored.
    std::uint64_t position = 0;
  };

  void add(PartitionId partition, const Span& span);

  // No list is empty.
  std::unordered_map<PartitionId, std::vector<Span>> spans_;
};

}  // namespace bellwether::storage
