// api/kafka/fetch/time_index.hpp: caches the maximum timestamp of the offset ranges that searches have read, so
// that later searches can skip them (KA13). The index is kept only in memory.
// Bounds:  `ranges_max` ranges of 24 bytes for each partition that was searched.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <vector>

#include "protocol/topic_ids.hpp"

namespace bellwether::kafka {

class TimeIndex {
 public:
  static constexpr std::size_t ranges_max = 64;

  // No record in [first, next) has a timestamp greater than `time_ms_max`.
  struct Range {
    Offset first = 0;
    Offset next = 0;
    std::int64_t time_ms_max = -1;
  };

  void add(PartitionId partition, Range range);
  // Returns the first offset at or after `offset` whose record may have a timestamp of at least `time_ms`.
  Offset skip_older(PartitionId partition, Offset offset, std::int64_t time_ms) const;
  void forget_before(PartitionId partition, Offset first);
  // Clears the index when the epoch changes, because a forced recovery may reuse the id of a lost partition.
  void set_epoch(std::int64_t epoch);

 private:
  // A partition's ranges are sorted and do not overlap.
  std::unordered_map<PartitionId, std::vector<Range>> partitions_;
  std::int64_t epoch_ = -1;
};

}  // namespace bellwether::kafka
