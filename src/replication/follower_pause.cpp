#include "replication/follower_pause.hpp"

#include <algorithm>

namespace bellwether::replication {

void FollowerPause::follow(const Replica& replica, Ticks now) {
  constexpr std::size_t commits_max = 80;
  if (commits_.empty() || now >= commits_.back().at + tolerance_ / 4) {
    commits_.push_back({replica.decided(), now});
    if (commits_.size() > commits_max) commits_.pop_front();
  }
  if (!began_at_ || (now < *began_at_ + 3 * tolerance_ && has_lagging_voter(replica, now))) return;
  // Pauses take at most a third of the time.
  may_begin_at_ = now + 2 * (now - *began_at_);
  began_at_.reset();
}

void FollowerPause::on_congested(const Replica& replica, Ticks now) {
  if (!began_at_ && now >= may_begin_at_ && has_lagging_voter(replica, now)) began_at_ = now;
}

bool FollowerPause::has_lagging_voter(const Replica& replica, Ticks now) const {
  return std::ranges::any_of(replica.answering_voters(), [&](NodeId voter) {
    const PeerView peer = replica.peer(voter);
    if (voter == replica.promised().id || !peer.lag || !peer.has_room) return false;
    const auto missing = std::ranges::upper_bound(commits_, replica.last() - *peer.lag, {}, &Commit::index);
    return missing != commits_.begin() && missing != commits_.end() &&
           now > missing->at + tolerance_ + peer.round_trip.value_or(0);
  });
}

}  // namespace bellwether::replication
