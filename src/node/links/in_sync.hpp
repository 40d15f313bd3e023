// node/links/in_sync.hpp: whether one member keeps up with the log. A member is in sync unless it lacks an entry that
// was committed too long ago. A count of entries would not do, since an entry has anything from a few bytes to
// megabytes, and only the leader knows the sizes of the entries that a member lacks.
// Source:  Kafka's replica.lag.time.max.ms.
// Threads: values.
#pragma once

#include <chrono>

#include "replication/commit_times.hpp"

namespace bellwether::node {

class InSync {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // The member has the entries up to `has`, while the cluster has committed those up to `committed`.
  void observe(Index has, Index committed, Time now, std::chrono::milliseconds lag_max) {
    commits_.note(committed, observed_at_, lag_max);
    is_in_sync_ = commits_.first_after(has).value_or(now) >= now - lag_max;
    observed_at_ = now;
  }
  // A member that was out of contact needs all that it has missed, since nobody knows how old that is.
  void on_silence() { *this = {}; }

  bool holds() const { return is_in_sync_; }

 private:
  replication::CommitTimes<Time> commits_;
  Time observed_at_ = Time::min();
  bool is_in_sync_ = false;
};

}  // namespace bellwether::node
