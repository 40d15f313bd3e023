// producer/files/look_pace.hpp: chooses the pause between two looks at the files. It is short while the files grow, and
// longer if looking would otherwise take more than a tenth of the time.
// Bounds:  a pause lasts at most 10 s, however long a look has taken.
// Threads: one. No clock.
#pragma once

#include <algorithm>
#include <chrono>
#include <utility>

namespace bellwether::producer::files {

class LookPace {
 public:
  using Duration = std::chrono::nanoseconds;

  // Returns the time from the end of a look to the start of the next one.
  Duration pause_after(Duration look, bool has_read) {
    period_ = has_read ? period_min : std::min(2 * period_, period_max);
    // One slow look is a stall of the disk or of the machine, and says nothing about the next one.
    const Duration usual = std::min(look, std::exchange(previous_, look));
    return std::max(period_ - look, std::min(pauses_per_look * usual, pause_max));
  }

 private:
  static constexpr Duration period_min = std::chrono::milliseconds(10);
  static constexpr Duration period_max = std::chrono::milliseconds(100);
  static constexpr Duration pause_max = std::chrono::seconds(10);
  static constexpr int pauses_per_look = 9;

  Duration period_ = period_min;
  Duration previous_{};
};

}  // namespace bellwether::producer::files
