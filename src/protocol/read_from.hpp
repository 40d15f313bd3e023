// protocol/read_from.hpp: where a consumer begins to read. The client names the position, and the cluster resolves it to an offset.
#pragma once

#include <cstdint>

namespace bellwether {

struct ReadFrom {
  enum class Kind : std::uint8_t {
    offset,  // at this offset
    last,    // this many messages before the end, or at the start if there are fewer
    end,     // after the last message
    time     // at the first message that a leader took at this time or later
  };

  Kind kind = Kind::offset;
  // An offset, a number of messages, or milliseconds since 1970, UTC. It means nothing for `end`.
  std::uint64_t value = 0;

  friend bool operator==(const ReadFrom&, const ReadFrom&) = default;
};

}  // namespace bellwether
