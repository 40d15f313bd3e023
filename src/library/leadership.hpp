// library/leadership.hpp: whether a lead still holds, shared between the program's threads and the client's.
// Threads: any.
#pragma once

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>

#include "client/boot_clock.hpp"

namespace bellwether::library {

// Each call reads the clock, so its result is right even while the client's thread is stalled. A lead that
// has ended never holds again.
class Leadership {
 public:
  using Clock = client::BootClock;

  explicit Leadership(Clock::time_point ends) : ends_(ends) {}

  bool holds() const {
    const std::lock_guard lock(mutex_);
    return Clock::now() < ends_;
  }

  bool holds_after(std::chrono::milliseconds pause) const {
    // The clock of a condition variable stands still while the machine is suspended.
    constexpr std::chrono::seconds looks_again_after{1};
    std::unique_lock lock(mutex_);
    const auto begin = Clock::now();
    for (auto now = begin; now < ends_; now = Clock::now()) {
      const auto left = pause - std::chrono::floor<std::chrono::milliseconds>(now - begin);
      if (left <= left.zero()) return true;
      changed_.wait_for(lock, std::min<Clock::duration>(
                                  std::min<std::chrono::milliseconds>(left, looks_again_after), ends_ - now));
    }
    return false;
  }

  // Returns false and changes nothing if the lead has ended, because the program may have seen that.
  bool extend(Clock::time_point ends) {
    const std::lock_guard lock(mutex_);
    if (Clock::now() >= ends_) return false;
    ends_ = ends;
    return true;
  }

  void end() {
    const std::lock_guard lock(mutex_);
    ends_ = {};
    changed_.notify_all();
  }

 private:
  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  Clock::time_point ends_;
};

}  // namespace bellwether::library
