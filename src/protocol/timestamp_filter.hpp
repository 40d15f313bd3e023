// protocol/timestamp_filter.hpp: tells a read which batches a search by timestamp does not need (KA13).
#pragma once

#include <cstdint>
#include <limits>

namespace bellwether {

// The filter only saves work. A read may omit the batches that it excludes, and may also return them.
struct TimestampFilter {
  // A batch is excluded if the timestamps of all its records are known to be less than this.
  std::int64_t since_ms = std::numeric_limits<std::int64_t>::min();
  // A batch whose timestamps no index has is excluded if it was appended before this time.
  std::uint64_t unindexed_since_ms = 0;

  bool is_set() const { return since_ms != std::numeric_limits<std::int64_t>::min(); }
};

}  // namespace bellwether
