// service/timer_status.hpp: what the leader knows about one topic of timers (docs/internals/timers.md).
#pragma once

#include <cstdint>
#include <string>

namespace bellwether::service {

struct TimerStatus {
  // This is why due timers wait (TM6, TM7).
  enum class Obstacle : std::uint8_t { none, missing_topic, full_disk, open_transaction, unreadable };

  // This is the name of the timers' own topic, NAME.timers.
  std::string topic;
  std::uint64_t pending = 0;
  // The earliest pending timer has been due for this long.
  std::uint64_t overdue_ms = 0;
  Obstacle obstacle = Obstacle::none;
};

}  // namespace bellwether::service
