// storage/cleaner/cleaner_throttle.hpp: decides how fast the cleaner works, so that appends keep the disk and the
// cleaner still keeps up with them (docs/internals/retention.md, RT21). The caller reads the clock.
// Threads: the cleaner's.
#pragma once

#include <chrono>
#include <cstdint>

#include "storage/archive/packer.hpp"

namespace bellwether::storage {

class CleanerThrottle {
 public:
  using Clock = std::chrono::steady_clock;

  // The cleaner may read this much, plus what the log writes.
  static constexpr std::uint64_t bytes_per_second = 32 * limits::mib;
  // The cleaner stops being gentle once it has been busy for so long, or while the log grew by so much.
  static constexpr std::chrono::seconds gentle_time_max{10};
  static constexpr std::uint64_t gentle_growth_bytes_max = 512 * limits::mib;
  // After so long without a pause, the log's bytes count four times.
  static constexpr std::chrono::seconds behind_after{5};
  static constexpr std::chrono::seconds log_idle_after{1};

  CleanerThrottle(Clock::time_point now, std::uint64_t log_position)
      : now_(now), log_position_(log_position) {}

  // Call this before each step. It returns false if the cleaner has to wait because it has read too much.
  bool may_step(Clock::time_point now, std::uint64_t log_position);
  Pace pace() const;
  // Returns the pause after a step that has ended `now`.
  std::chrono::milliseconds on_step(Clock::time_point now, Pace pace, std::uint64_t read_bytes);
  void on_idle() { is_busy_ = false; }
  bool is_busy() const { return is_busy_; }

 private:
  // These two are the arguments of the last may_step().
  Clock::time_point now_;
  std::uint64_t log_position_;
  Clock::time_point log_busy_until_;
  double credit_bytes_ = 0;
  bool is_busy_ = false;
  Clock::time_point busy_since_;
  std::uint64_t busy_since_position_ = 0;
  Clock::time_point unpaused_since_;
};

}  // namespace bellwether::storage
