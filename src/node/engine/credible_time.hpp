// node/engine/credible_time.hpp: the present time for timestamps and reads by time (docs/internals/retention.md, RT22).
// Threads: the I/O thread.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/wall_clock.hpp"
#include "replication/replica.hpp"

namespace bellwether::node {

// Returns this node's clock, unless the majority contradicts it. The last stamp is no lower bound, because
// the clock may have been set back since.
inline std::uint64_t credible_now_ms(const replication::Replica& replica) {
  const std::uint64_t wall_ms = wall_clock_ms();
  return is_misdated(wall_ms, replica.stamp_ms()) ? replica.stamp_ms()
                                                  : std::max(wall_ms, replica.agreed_ms());
}

}  // namespace bellwether::node
