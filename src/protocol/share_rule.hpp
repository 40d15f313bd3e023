// protocol/share_rule.hpp: the one rule by which topics and teams share a disk, the table of topics and the key-value store
// (docs/internals/shares.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace bellwether {

// A holder must leave a twentieth of what it holds free. So the largest is refused first, and small ones go on (SH1).
constexpr std::uint64_t held_per_left_free = 20;
constexpr std::uint64_t share_to_leave(std::uint64_t held) { return held / held_per_left_free; }

// Returns 0 where `amount - taken` would be negative.
constexpr std::uint64_t left_after(std::uint64_t amount, std::uint64_t taken) {
  return amount > taken ? amount - taken : 0;
}

// The topics whose names begin with `prefix` are refused while they hold this many live bytes together (SH3).
struct PrefixLimit {
  std::string prefix;
  std::uint64_t bytes = 0;
};
constexpr std::size_t prefix_limits_max = 64;

// A holder has been refused, and would be refused again.
struct UsedUpShare {
  enum class Of { disk, prefix_limit, topics, partitions, keys };
  Of of = Of::disk;
  // This is a topic's name for `disk`, and otherwise a prefix.
  std::string holder;
  // The client was told this.
  std::string cause;
};

}  // namespace bellwether
