// node/links/in_sync.hpp: whether one member keeps up with the log. A member is in sync unless it lacks an entry that
// was committed too long ago. A count of entries would not do, since an entry has anything from a few bytes to
// megabytes, and only the leader knows the sizes of the entries that a member lacks.
// Source:  Kafka's replica.lag.time.max.ms.
// Threads: values.
#pragma once

#include <chrono>
#include <vector>

#include "protocol/ids.hpp"

namespace bellwether::node {

class InSync {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // The member has the entries up to `has`, while the cluster has committed those up to `committed`.
  void observe(Index has, Index committed, Time now, std::chrono::milliseconds lag_max) {
    std::erase_if(missing_, [has](const Missing& range) { return range.last <= has; });
    if (committed > (missing_.empty() ? has : missing_.back().last)) {
      if (missing_.empty() || missing_.back().since + lag_max / ranges_max <= observed_at_)
        missing_.push_back({committed, observed_at_});
      missing_.back().last = committed;
    }
    const Time overdue_before = now - lag_max;
    while (missing_.size() > 1 && missing_[1].since < overdue_before) missing_.erase(missing_.begin());
    is_in_sync_ = missing_.empty() || missing_.front().since >= overdue_before;
    observed_at_ = now;
  }
  // A member that was out of contact needs all that it has missed, since nobody knows how old that is.
  void on_silence() { *this = {}; }

  bool holds() const { return is_in_sync_; }

 private:
  // The entries up to `last` were committed no earlier than `since`.
  struct Missing {
    Index last = 0;
    Time since;
  };
  // Entries that are close in time share a range, so that the list stays about this short.
  static constexpr int ranges_max = 32;

  std::vector<Missing> missing_;
  Time observed_at_ = Time::min();
  bool is_in_sync_ = false;
};

}  // namespace bellwether::node
