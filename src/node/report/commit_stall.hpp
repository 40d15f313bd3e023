// node/report/commit_stall.hpp: decides whether a leader cannot commit. Only the time without any commit counts, and not
// the age or number of the waiting entries, so a leader that is merely overloaded does not stall.
// Threads: values.
#pragma once

#include <algorithm>
#include <chrono>

#include "protocol/ids.hpp"

namespace bellwether::node {

class CommitStall {
 public:
  using Clock = std::chrono::steady_clock;

  // Requests time out after this long. One large entry on a slow link may take several seconds.
  static constexpr std::chrono::seconds stalls_after{10};
  static constexpr std::chrono::seconds stalls_without_space_after{2};

  struct Progress {
    Index committed = 0;
    // This node has the leader's role, and entries that are not committed.
    bool is_waiting = false;
    bool hears_majority = true;
    // No majority has any of the disk space that is kept for keys and locks.
    bool lacks_space = false;
  };

  explicit CommitStall(std::chrono::milliseconds heartbeat)
      : step_max_(std::max<Clock::duration>(2 * heartbeat, std::chrono::seconds(1))) {}

  void observe(const Progress& progress, Clock::time_point now) {
    if (!progress.is_waiting || !last_.is_waiting || progress.committed != last_.committed) {
      waited_ = {};
      holds_ = false;
    } else if (progress.hears_majority) {
      // A process that was paused has not yet read the acknowledgements that arrived meanwhile.
      waited_ += std::min(now - observed_at_, step_max_);
      if (waited_ >= (progress.lacks_space ? stalls_without_space_after : stalls_after)) holds_ = true;
    }
    last_ = progress;
    observed_at_ = now;
  }

  // A stall lasts until the next commit, or until the leadership ends.
  bool holds() const { return holds_; }
  std::chrono::seconds waited() const { return std::chrono::duration_cast<std::chrono::seconds>(waited_); }

 private:
  Clock::duration step_max_;
  Progress last_;
  Clock::time_point observed_at_;
  Clock::duration waited_{};
  bool holds_ = false;
};

}  // namespace bellwether::node
