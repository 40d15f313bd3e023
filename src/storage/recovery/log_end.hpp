// storage/recovery/log_end.hpp: looks at what is in a segment behind its last good record.
// Threads: one.
#pragma once

#include <cstdint>

#include "base/result.hpp"
#include "storage/files/disk.hpp"
#include "storage/format/segment_format.hpp"

namespace bellwether::storage {

// Positions in the log.
struct Rest {
  std::uint64_t end_of_garbage = 0;      // behind the last byte that is not zero; 0: only zeros
  std::uint64_t greatest_synced_to = 0;  // of the valid records in it
  // The last byte that was surely written to this segment is before this position, which is 0 if there is none. In a
  // reused file, other bytes that are not zero may belong to the dropped segment.
  std::uint64_t end_of_own = 0;
};

Result<Rest> examine_rest(Disk& disk, const SegmentHeader& segment, std::uint64_t from);

}  // namespace bellwether::storage
