// state/offset_gaps.hpp: the ranges of a partition's offsets that restores and forced recoveries have skipped (docs/internals/logs.md,
// LG13). No message has such an offset, so all positions in a gap, including both ends, precede the same message.
// Threads: a value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "protocol/ids.hpp"

namespace bellwether {
class FieldReader;
class FieldWriter;
}  // namespace bellwether

namespace bellwether::state {

class OffsetGaps {
 public:
  // Older gaps are forgotten, and count as messages again.
  static constexpr std::size_t gaps_max = 64;
  // Releases before level 7 keep only this many.
  static constexpr std::size_t undated_gaps_max = 8;

  // Adds the gap [first, end) after all others.
  void add(Offset first, Offset end, std::size_t kept_max = undated_gaps_max);

  // These functions return the lowest and the highest position that precede the same message as `position`.
  Offset lowest(Offset position) const;
  Offset highest(Offset position) const;
  // Returns the number of messages with an offset in [first, end).
  std::uint64_t count(Offset first, Offset end) const;
  // Returns the position that lies `count` messages before `end`, or 0 if there are fewer.
  Offset go_back(Offset end, std::uint64_t count) const;

  void encode(FieldWriter& out) const;
  // Returns false unless the gaps ascend, and end at `next` at the latest.
  bool decode(FieldReader& in, Offset next);

 private:
  struct Gap {
    Offset first = 0;
    Offset end = 0;
  };
  // Returns an empty gap at the position if it is in none.
  Gap around(Offset position) const;

  // The gaps ascend, and there is a message between any two.
  std::vector<Gap> gaps_;
};

}  // namespace bellwether::state
