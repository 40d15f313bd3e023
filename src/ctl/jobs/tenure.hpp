// ctl/jobs/tenure.hpp: until when a lock is surely ours, by a clock that goes on while the machine is suspended.
// Threads: values.
#pragma once

#include <algorithm>
#include <chrono>

#include "client/boot_clock.hpp"

namespace bellwether::ctl {

using client::BootClock;

// The cluster keeps a session for twice its TTL after a renewal, and its locks for the lock delay after that (docs/internals/store.md, SE6 and
// LO4). The command is told to end when one TTL is over, and has 5 s for that. After a suspension these may be somebody else's.
//
//   renewed         + ttl        + 2 ttl      + lock delay
//   ----|-------------|-------------|-------------|----------
//        the command runs  ^ SIGTERM, SIGKILL      ^ from here on another machine may hold the lock
struct Tenure {
  static constexpr std::chrono::seconds lock_delay{15};
  static constexpr std::chrono::seconds killed_after{5};

  BootClock::time_point renewed;  // when the last renewal that was answered was sent
  std::chrono::milliseconds ttl{0};

  BootClock::time_point ends() const { return renewed + ttl; }
  BootClock::time_point killed_at(BootClock::time_point told_to_end) const {
    return std::min<BootClock::time_point>(told_to_end + killed_after, renewed + 2 * ttl + lock_delay);
  }
};

}  // namespace bellwether::ctl
