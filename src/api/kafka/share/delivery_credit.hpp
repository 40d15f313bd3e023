// api/kafka/share/delivery_credit.hpp: the token bucket that holds a share group to its share.delivery.rate (PA1).
// Units:   times are milliseconds of the coordinator's clock.
// Threads: none, no lock.
#pragma once

#include <algorithm>
#include <cstdint>

#include "api/kafka/groups/coordinated_group.hpp"

namespace bellwether::kafka {

class DeliveryCredit {
 public:
  static constexpr std::uint32_t unlimited = UINT32_MAX;

  // The credit is one job from `whole_at` on. A rate of 0 sets no limit.
  DeliveryCredit(std::uint64_t per_hour, std::uint64_t now, std::uint64_t whole_at = 0)
      : per_hour_(per_hour),
        grown_at_(now),
        units_(job - std::min(job, per_hour * std::min(hour_ms, whole_at - std::min(whole_at, now)))) {}

  // A step of the clock takes a little longer than 200 ms. The whole step counts, or busy groups would miss their rate.
  void grow(std::uint64_t now) {
    const std::uint64_t elapsed_ms = now - grown_at_;
    if (elapsed_ms == 0) return;
    const std::uint64_t saved_ms =
        elapsed_ms > GroupEnvironment::step_ms_max ? saved_ms_min : std::max(elapsed_ms, saved_ms_min);
    units_ = std::min(units_ + per_hour_ * std::min(elapsed_ms, hour_ms), job + per_hour_ * saved_ms);
    grown_at_ = now;
  }

  // The credit that a higher rate has saved up must not be spent under a lower one.
  void set_rate(std::uint64_t per_hour, std::uint64_t now) {
    if (per_hour == per_hour_) return;
    grow(now);
    per_hour_ = per_hour;
    units_ = per_hour == 0 ? job : std::min(units_, job);
  }

  std::uint32_t jobs() const { return per_hour_ == 0 ? unlimited : static_cast<std::uint32_t>(units_ / job); }
  // Returns when the credit is one job again.
  std::uint64_t whole_at() const {
    return units_ >= job ? grown_at_ : grown_at_ + (job - units_ + per_hour_ - 1) / per_hour_;
  }

  // The count must not exceed jobs().
  void spend(std::uint32_t count) { units_ -= per_hour_ == 0 ? 0 : count * job; }

 private:
  static constexpr std::uint64_t hour_ms = 3'600'000;
  // A job costs this many units, so each millisecond adds as many units as the rate has jobs in an hour.
  static constexpr std::uint64_t job = hour_ms;
  static constexpr std::uint64_t saved_ms_min = 200;

  std::uint64_t per_hour_;
  std::uint64_t grown_at_;
  std::uint64_t units_;
};

}  // namespace bellwether::kafka
