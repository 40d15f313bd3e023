// node/report/slow_syncs.hpp: decides whether this member's syncs are slow as a rule. A majority hides such a disk, until
// the next failure makes every write wait for it.
// Threads: any.
#pragma once

#include <chrono>
#include <mutex>
#include <optional>

namespace bellwether::node {

class SlowSyncs {
 public:
  using Clock = std::chrono::steady_clock;

  void on_sync(Clock::duration took, Clock::time_point now) {
    const std::scoped_lock lock(mutex_);
    if (took < slow_from) {
      if (surplus_ > 0) --surplus_;
      return;
    }
    if (now - last_at_ > forgotten_after) surplus_ = 0;
    if (surplus_ == 0) first_at_ = now;
    usual_ = surplus_ == 0 ? took : (3 * usual_ + took) / 4;
    if (surplus_ < 2 * surplus_min) ++surplus_;
    last_at_ = now;
  }

  // Returns the usual time of the slow syncs, or nullopt unless most syncs have been slow for a while.
  std::optional<std::chrono::milliseconds> usual_if_slow(Clock::time_point now) const {
    const std::scoped_lock lock(mutex_);
    if (surplus_ < surplus_min || last_at_ - first_at_ < reported_after || now - last_at_ > forgotten_after)
      return std::nullopt;
    return std::chrono::duration_cast<std::chrono::milliseconds>(usual_);
  }

 private:
  static constexpr std::chrono::milliseconds slow_from{100};
  static constexpr std::chrono::seconds reported_after{10};
  static constexpr std::chrono::minutes forgotten_after{5};
  static constexpr int surplus_min = 5;

  mutable std::mutex mutex_;
  // There have been so many more slow syncs than quick ones.
  int surplus_ = 0;
  Clock::duration usual_{};
  Clock::time_point first_at_;
  Clock::time_point last_at_;
};

}  // namespace bellwether::node
