// node/links/own_sync.hpp: decides this member's SyncState. InSync judges the lag, and this class adds whether the
// member can know its lag at all.
// Threads: values.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include "node/links/in_sync.hpp"
#include "service/sync_state.hpp"

namespace bellwether::node {

class OwnSync {
 public:
  using Time = InSync::Time;
  using State = service::SyncState;

  // A member that misses a few heartbeats should not lose its clients. An election takes about as long.
  static constexpr std::chrono::milliseconds cut_off_after{300};

  struct Progress {
    Index has = 0;
    // This is the highest committed index among the members that this one hears.
    Index committed = 0;
    // The leader last said how far the log is committed at this time. It is nullopt without a leader.
    std::optional<Time> leader_reported_at = {};
    bool hears_majority = false;
  };

  // Observations have to be less than `lag_max` apart.
  explicit OwnSync(std::chrono::milliseconds lag_max) : lag_max_(lag_max) {}

  void observe(const Progress& progress, Time now) {
    // A process that was paused first reads old reports from its sockets, and may still believe that it leads.
    if (was_paused(now)) {
      trusts_reports_from_ = now + lag_max_ / 2;
      is_informed_ = false;
    }
    observed_at_ = now;
    if (progress.leader_reported_at) {
      had_leader_at_ = now;
      if (*progress.leader_reported_at >= std::max(trusts_reports_from_, now - lag_max_)) is_informed_ = true;
    } else if (now - had_leader_at_ > cut_off_after) {
      is_informed_ = false;
    }
    if (is_informed_) {
      lag_.observe(progress.has, progress.committed, now, lag_max_);
      state_ = lag_.holds() ? State::in_sync : State::behind;
    } else {
      lag_.on_silence();
      state_ = progress.hears_majority && progress.has < progress.committed ? State::behind : State::unknown;
    }
  }

  State state(Time now) const { return was_paused(now) ? State::unknown : state_; }

 private:
  bool was_paused(Time now) const { return observed_at_ && now - *observed_at_ > lag_max_; }

  std::chrono::milliseconds lag_max_;
  InSync lag_;
  State state_ = State::unknown;
  bool is_informed_ = false;
  std::optional<Time> observed_at_;
  Time had_leader_at_;
  Time trusts_reports_from_ = Time::min();
};

}  // namespace bellwether::node
