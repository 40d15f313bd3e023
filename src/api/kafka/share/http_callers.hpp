// api/kafka/share/http_callers.hpp: remembers which groups the calls of HTTP workers have lately named (QU20). Such workers
// are no members, and the group or its topic need not exist.
// Bounds:  one entry for each call in flight, and limits::active_groups_max further ones.
// Threads: none, no lock.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "api/kafka/limits.hpp"

namespace bellwether::kafka {

class HttpCallers {
 public:
  using Time = std::chrono::steady_clock::time_point;
  // A worker calls again within this time, unless it holds a lock.
  static constexpr std::chrono::seconds remembered_for{5};

  void begin(const std::string& group, bool is_take) {
    Calls& calls = by_group_[group];
    ++calls.in_flight;
    calls.takes += is_take ? 1 : 0;
  }

  void end(const std::string& group, bool is_take, Time now) {
    if (now >= next_cleanup_) {
      next_cleanup_ = now + std::chrono::seconds(1);
      std::erase_if(by_group_, [now](const auto& entry) { return !entry.second.is_active(now); });
    }
    Calls& calls = by_group_.at(group);
    --calls.in_flight;
    calls.takes -= is_take ? 1 : 0;
    calls.quiet_at = now + remembered_for;
    if (calls.in_flight > 0 || by_group_.size() <= limits::active_groups_max) return;
    by_group_.erase(group);
    assume_calls(now);
  }

  // Any group may have been named just now, as at the previous leader.
  void assume_calls(Time now) { all_quiet_at_ = now + remembered_for; }

  // Returns the earliest time at which no call has named the group for `remembered_for`.
  Time quiet_at(std::string_view group, Time now) const {
    const auto found = by_group_.find(group);
    if (found == by_group_.end()) return all_quiet_at_;
    return found->second.in_flight > 0 ? now + remembered_for
                                       : std::max(all_quiet_at_, found->second.quiet_at);
  }

  // Calls `visit` with each group that was lately named, and the number of its takes in flight.
  template <typename Visit>
  void visit(Time now, const Visit& visit) const {
    for (const auto& [group, calls] : by_group_) {
      if (calls.is_active(now)) visit(group, calls.takes);
    }
  }

 private:
  struct Calls {
    std::uint32_t in_flight = 0;
    std::uint32_t takes = 0;
    Time quiet_at = {};

    bool is_active(Time now) const { return in_flight > 0 || now < quiet_at; }
  };

  std::map<std::string, Calls, std::less<>> by_group_;
  Time all_quiet_at_;
  Time next_cleanup_;
};

}  // namespace bellwether::kafka
