#include "storage/cleaner/cleaner_throttle.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::storage {

bool CleanerThrottle::may_step(Clock::time_point now, std::uint64_t log_position) {
  const std::chrono::duration<double> passed = now - std::exchange(now_, now);
  const std::uint64_t appended = std::max(log_position, log_position_) - log_position_;
  log_position_ += appended;
  if (appended > 0) log_busy_until_ = now + log_idle_after;
  if (!std::exchange(is_busy_, true)) {
    busy_since_ = unpaused_since_ = now;
    busy_since_position_ = log_position_;
  }
  // A byte may be copied several times, so the log's own rate may not be enough to catch up.
  const double share = now - unpaused_since_ < behind_after ? 1 : 4;
  credit_bytes_ += passed.count() * bytes_per_second + share * static_cast<double>(appended);
  credit_bytes_ = std::min(credit_bytes_, share * limits::mib);
  return credit_bytes_ >= 0;
}

Pace CleanerThrottle::pace() const {
  const bool has_time =
      now_ - busy_since_ < gentle_time_max && log_position_ - busy_since_position_ < gentle_growth_bytes_max;
  return now_ < log_busy_until_ && has_time ? Pace::gentle : Pace::background;
}

// A pause in proportion to the step leaves the log the same share of a slow disk as of a fast one.
std::chrono::milliseconds CleanerThrottle::on_step(Clock::time_point now, Pace pace,
                                                   std::uint64_t read_bytes) {
  constexpr int pause_ratio = 3;
  constexpr std::chrono::milliseconds pause_max{20};
  if (pace != Pace::full_speed) credit_bytes_ -= static_cast<double>(read_bytes);
  if (pace != Pace::gentle) return {};
  unpaused_since_ = now;
  return std::min(std::chrono::ceil<std::chrono::milliseconds>(pause_ratio * (now - now_)), pause_max);
}

}  // namespace bellwether::storage
