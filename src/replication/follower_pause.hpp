// replication/follower_pause.hpp: pauses a flood briefly for a voter that falls behind the majority. Followers share the
// leader's uplink unevenly, and the reads at the slower one would otherwise wait ever longer.
// Threads: none, no lock.
#pragma once

#include <deque>
#include <optional>

#include "replication/replica.hpp"

namespace bellwether::replication {

class FollowerPause {
 public:
  // A voter may lag by this time beyond its round trip.
  explicit FollowerPause(Ticks tolerance) : tolerance_(tolerance) {}

  bool is_active() const { return began_at_.has_value(); }
  // Notes what is committed, and ends the pause when it is over.
  void follow(const Replica& replica, Ticks now);
  // Begins a pause if a voter needs one. The caller has seen that messages fill the window.
  void on_congested(const Replica& replica, Ticks now);

 private:
  struct Commit {
    Index index = 0;
    Ticks at = 0;
  };

  bool has_lagging_voter(const Replica& replica, Ticks now) const;

  Ticks tolerance_;
  // These recent commits are in ascending order. A voter that lacks the first one is too slow to wait for.
  std::deque<Commit> commits_;
  std::optional<Ticks> began_at_;
  Ticks may_begin_at_ = 0;
};

}  // namespace bellwether::replication
