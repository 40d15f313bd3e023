// base/cost.hpp: an estimate of how much work something is. It is known before the work begins, and decides which thread does the work
// (docs/internals/calm.md, CA1). A wrong estimate costs time, and never changes an answer.
#pragma once

#include <cstdint>

namespace bellwether {

struct Cost {
  // Keys, events or sessions that are looked at.
  std::uint64_t records = 0;
  // Bytes that are parsed, packed or written.
  std::uint64_t bytes = 0;

  Cost& operator+=(const Cost& more) {
    records += more.records;
    bytes += more.bytes;
    return *this;
  }
  friend Cost operator+(Cost left, const Cost& right) { return left += right; }
  bool is_within(const Cost& limit) const { return records <= limit.records && bytes <= limit.bytes; }
};

}  // namespace bellwether
