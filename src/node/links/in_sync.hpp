// node/links/in_sync.hpp: whether one member keeps up with the log. The member is given the end of the committed log as a target, and
// is in sync while it reaches one target after the other in time. A count of entries would not do, since an entry has anything from a
// few bytes to megabytes, and only the leader knows the sizes of the entries that a member lacks.
// Source:  Kafka's replica.lag.time.max.ms.
// Threads: values.
#pragma once

#include <chrono>
#include <optional>

#include "protocol/ids.hpp"

namespace bellwether::node {

class InSync {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // The member has the entries up to `has`, while the cluster has committed those up to `committed`.
  // It may take `lag_max` for a target.
  void observe(Index has, Index committed, Time now, std::chrono::milliseconds lag_max) {
    const bool has_reached = target_ && has >= *target_;
    const bool is_late = !target_ || now - target_set_at_ > lag_max;
    if (has_reached || is_late) is_in_sync_ = !is_late || has >= committed;
    if (target_ && !has_reached) return;
    target_ = committed;
    target_set_at_ = now;
  }
  // A member that was out of contact has to reach a new target, since it may have missed any amount.
  void on_silence() { *this = {}; }

  bool holds() const { return is_in_sync_; }

 private:
  std::optional<Index> target_;
  Time target_set_at_;
  bool is_in_sync_ = false;
};

}  // namespace bellwether::node
