// protocol/offset_range.hpp: the offsets [first, end) of one partition.
// Threads: a value.
#pragma once

#include "protocol/ids.hpp"

namespace bellwether {

struct OffsetRange {
  Offset first = 0;
  Offset end = 0;

  bool has_offsets() const { return first < end; }
  friend bool operator==(const OffsetRange&, const OffsetRange&) = default;
};

}  // namespace bellwether
