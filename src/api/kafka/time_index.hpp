// api/kafka/time_index.hpp: remembers the greatest timestamp in the ranges of offsets that searches have read, so that later searches
// skip those ranges (KA13). Nothing of it is stored.
// Bounds:  `ranges_max` ranges of 24 bytes for each partition that was searched.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <vector>

#include "protocol/ids.hpp"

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

  void add(PartId part, Range range);
  // Returns the first offset from `offset` on whose record may have a timestamp of at least `time_ms`.
  Offset skip_older(PartId part, Offset offset, std::int64_t time_ms) const;
  void forget_before(PartId part, Offset first);
  // Forgets everything when the epoch changes, because a forced recovery may have given the id of a lost partition to another one.
  void set_epoch(std::int64_t epoch);

 private:
  // The ranges of a partition ascend and do not overlap.
  std::unordered_map<PartId, std::vector<Range>> parts_;
  std::int64_t epoch_ = -1;
};

}  // namespace bellwether::kafka
