// node/links/own_sync.hpp: decides this member's SyncState and Contact. InSync judges the lag, and this class adds whether the
// member can know its lag at all.
// Threads: values.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include "node/links/in_sync.hpp"
#include "service/sync_state.hpp"
#include "service/waits.hpp"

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
  explicit OwnSync(std::chrono::milliseconds lag_max,
                   std::chrono::milliseconds lost_after = service::Waits::usual_limit)
      : lag_max_(lag_max), lost_after_(lost_after) {}

  void observe(const Progress& progress, Time now) {
    if (!observed_at_) lost_at_ = now + std::max(lost_after_, service::Waits::usual_limit);
    // A process that was paused first reads old reports from its sockets, and may still believe that it leads.
    if (was_paused(now)) {
      trusts_reports_from_ = now + lag_max_ / 2;
      lost_at_ = std::max(lost_at_, now + lag_max_);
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
    follow_contact(progress, now);
  }

  State state(Time now) const { return was_paused(now) ? State::unknown : state_; }
  service::Contact contact() const { return contact_; }

 private:
  // The age of the member's copy counts, so a member that lags steadily by less than the limit keeps its clients.
  void follow_contact(const Progress& progress, Time now) {
    if (is_informed_ && progress.leader_reported_at) {
      commits_.note(progress.committed, led_at_, lost_after_);
      led_at_ = now;
    }
    const Time current_at = commits_.first_after(progress.has).value_or(led_at_);
    if (is_informed_ && current_at > std::max(current_at_, now - lost_after_)) {
      current_at_ = current_at;
      lost_at_ = current_at + lost_after_;
    }
    using enum service::Contact;
    const bool had_leader = now - had_leader_at_ < lost_after_ / 2;
    contact_ = now < lost_at_ ? kept : had_leader ? far_behind : no_leader;
  }

  bool was_paused(Time now) const { return observed_at_ && now - *observed_at_ > lag_max_; }

  std::chrono::milliseconds lag_max_;
  std::chrono::milliseconds lost_after_;
  replication::CommitTimes<Time> commits_;
  Time led_at_ = Time::min();
  // The member has all that was committed at this time.
  Time current_at_ = Time::min();
  Time lost_at_;
  service::Contact contact_ = service::Contact::kept;
  InSync lag_;
  State state_ = State::unknown;
  bool is_informed_ = false;
  std::optional<Time> observed_at_;
  Time had_leader_at_;
  Time trusts_reports_from_ = Time::min();
};

}  // namespace bellwether::node
