// replication/stability.hpp: counts the failures of one other member, so that a member that keeps failing is not
// given the leadership (consensus.md H4).
// Source:  route flap damping, RFC 2439.
// Units:   heartbeats.
// Threads: values.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

namespace bellwether::replication {

class Stability {
 public:
  // A shorter silence is no failure, unless it costs the member the leadership.
  static constexpr std::uint64_t failure_heartbeats_min = 10;

  void on_healthy(std::uint64_t heartbeats) {
    ++healthy_rounds_;
    stable_heartbeats_ += heartbeats;
    if (stable_heartbeats_ >= forgotten_after_heartbeats) failures_ = 0;
  }
  // One outage counts once. The round in which it began may still have had an answer, so that round does not end it.
  void on_failure() {
    if (std::exchange(healthy_rounds_, 0) < 2) return;
    ++failures_;
    stable_heartbeats_ = 0;
  }
  // The member has stopped in order, or this node is cut off itself.
  void excuse_outage() { healthy_rounds_ = 0; }

  // The wait is 10 heartbeats after the first failure, and grows fourfold up to 2,560.
  bool is_stable() const {
    return failures_ == 0 || stable_heartbeats_ >= std::uint64_t{10}
                                                       << 2 * std::min<std::uint64_t>(failures_ - 1, 4);
  }
  // Returns true until the failures are forgotten, which is long after the member is stable again.
  bool has_failed() const { return failures_ > 0; }
  // Returns the number of failures while the member has not been stable since, and otherwise 0.
  std::uint64_t recent_failures() const { return is_stable() ? 0 : failures_; }

 private:
  static constexpr std::uint64_t forgotten_after_heartbeats = 6'000;

  std::uint64_t healthy_rounds_ = 0;
  std::uint64_t failures_ = 0;
  std::uint64_t stable_heartbeats_ = 0;
};

}  // namespace bellwether::replication
