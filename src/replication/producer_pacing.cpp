#include "replication/producer_pacing.hpp"

#include <algorithm>

namespace bellwether::replication {
namespace {

// Producers get this share of what a lagging member acknowledges, and the rest reduces its lag.
constexpr double producers_share = 0.5;
// The floor rate is this share of the majority's rate, so that one bad member cannot stop the messages.
constexpr double floor_share = 0.1;
// These five times are multiples of the tolerance. The first two are 4 s and 32 s in a node.
constexpr Ticks deficit_tolerances_max = 25;
constexpr Ticks chunk_tolerances_max = 200;
constexpr Ticks promotion_tolerances_max = 6;
constexpr Ticks held_for_tolerances = 12;
constexpr Ticks rate_horizon_tolerances = 6;
// A member acknowledges a whole chunk at once, and the credit for one has to fit.
constexpr double credit_bursts_max = 16;
constexpr std::uint64_t silent_heartbeats_max = 4;
constexpr std::size_t paced_commits_max = 80;

bool is_only_voter(const Replica& replica) { return replica.tail_state().members().voters().size() == 1; }

// The only voter will commit no faster than its newcomer once that votes, so it also waits for a much slower one.
double floor_rate_at(const Replica& replica, double usual_rate) {
  return is_only_voter(replica) ? floor_share * usual_rate : usual_rate;
}

}  // namespace

ProducerPacing::ProducerPacing(Ticks tolerance, std::uint64_t burst_bytes)
    : tolerance_(tolerance),
      burst_bytes_(static_cast<double>(burst_bytes)),
      floor_rate_(burst_bytes_ / static_cast<double>(tolerance)) {}

// Either credit lets a batch pass, so no debt is greater than the last batch.
void ProducerPacing::on_messages(std::uint64_t bytes) {
  const auto spend = [bytes](double& credit) { credit = std::max(credit, 0.0) - static_cast<double>(bytes); };
  spend(floor_credit_bytes_);
  for (auto& [id, member] : members_) spend(member.credit_bytes);
}

// Paced producers do not fill the links, so their commits can only show that the majority is faster than was thought.
void ProducerPacing::on_committed(std::uint64_t bytes, Ticks busy) {
  const auto horizon = static_cast<double>(rate_horizon_tolerances * tolerance_);
  const double fading = horizon / (horizon + static_cast<double>(busy));
  committed_bytes_ = fading * committed_bytes_ + static_cast<double>(bytes);
  committed_ticks_ = fading * committed_ticks_ + static_cast<double>(busy);
  // A short burst passes faster than the links can sustain.
  if (committed_ticks_ < static_cast<double>(tolerance_)) return;
  const double rate = floor_share * committed_bytes_ / committed_ticks_;
  floor_rate_ = held_by_ == nobody ? rate : std::max(floor_rate_, rate);
}

void ProducerPacing::follow(const Replica& replica, Ticks now) {
  if (!is_holding() && now < followed_at_ + tolerance_ / 16) return;
  const auto elapsed = static_cast<double>(now - followed_at_);
  followed_at_ = now;
  if (commits_.empty() || now >= commits_.back().at + tolerance_ / 4) {
    commits_.push_back({replica.decided(), now});
    if (commits_.size() > paced_commits_max) commits_.pop_front();
  }
  // The commits of a single voter have crossed no link, so they do not tell what a member can copy.
  if (is_only_voter(replica)) {
    committed_bytes_ = committed_ticks_ = 0;
    floor_rate_ = burst_bytes_ / static_cast<double>(tolerance_);
  }
  const double floor_rate = floor_rate_at(replica, floor_rate_);
  floor_credit_bytes_ = std::min(floor_credit_bytes_ + floor_rate * elapsed,
                                 std::max(burst_bytes_, floor_rate * static_cast<double>(tolerance_)));
  const state::Members& config = replica.tail_state().members();
  const auto is_to_vote = [&config](NodeId id) {
    const state::Member* member = config.find(id);
    return member != nullptr &&
           (member->votes || (!member->stays_learner && config.voters().size() < limits::voters_max));
  };
  std::erase_if(members_, [&](const auto& known) { return !is_to_vote(known.first); });
  for (const auto& [id, member] : config.all()) {
    if (id != replica.promised().id && is_to_vote(id)) follow_member(replica, id, elapsed);
  }
  if (is_holding()) {
    held_by_ = member_without_credit();
    held_at_ = now;
  } else if (now >= held_at_ + held_for_tolerances * tolerance_) {
    held_by_ = nobody;
  }
}

void ProducerPacing::follow_member(const Replica& replica, NodeId id, double elapsed) {
  const PeerView peer = replica.peer(id);
  Member& member = members_[id];
  const Index match = replica.last() - peer.lag.value_or(replica.last());
  // The first response under this leader says what the member had before.
  const auto acknowledged_bytes =
      static_cast<double>(member.match == 0 ? 0 : replica.estimated_bytes(member.match, match));
  member.match = match;
  // On a congested link a few heartbeats get lost, which must not release the flood.
  const bool is_silent = peer.silent_rounds > silent_heartbeats_max;
  // A snapshot earns the producers no credit, and the floor rate of a single voter would all but stop them.
  const bool awaits_snapshot = is_only_voter(replica) && match < replica.base();
  const bool has_lag = lags(match, peer.round_trip.value_or(0));
  // A learner has to keep up for a whole round to get its vote (G5), so the producers wait a little longer for it.
  if (!has_lag && member.state == State::paced && !replica.tail_state().members().is_voter(id) &&
      member.deficit < static_cast<double>(promotion_tolerances_max * tolerance_)) {
    member.deficit += elapsed;
    return;
  }
  if (is_silent || awaits_snapshot || !peer.has_room || !has_lag) {
    member = {.match = match};
    return;
  }
  if (member.state == State::ignored && !peer.answered) return;
  const double floor_rate = floor_rate_at(replica, floor_rate_);
  // The member shows no progress while a chunk is under way, which takes many seconds on a slow link.
  member.chunk_bytes = std::max(member.chunk_bytes, acknowledged_bytes);
  const double chunk_time =
      std::min(member.chunk_bytes / floor_rate, static_cast<double>(chunk_tolerances_max * tolerance_));
  const double deficit_max = static_cast<double>(deficit_tolerances_max * tolerance_) + chunk_time;
  member.credit_bytes =
      std::min(member.credit_bytes + producers_share * acknowledged_bytes, credit_bursts_max * burst_bytes_);
  member.deficit = std::clamp(member.deficit + elapsed - acknowledged_bytes / floor_rate, 0.0, deficit_max);
  if (member.deficit >= deficit_max) {
    member.state = State::too_slow;
  } else if (member.state == State::ignored || member.deficit <= 0) {
    member.state = State::paced;
  }
}

bool ProducerPacing::lags(Index match, Ticks round_trip) const {
  const auto missing = std::ranges::upper_bound(commits_, match, {}, &Commit::index);
  return missing != commits_.end() && followed_at_ > missing->at + tolerance_ + round_trip;
}

NodeId ProducerPacing::member_without_credit() const {
  for (const auto& [id, member] : members_) {
    if (member.state == State::paced && member.credit_bytes < 0) return id;
  }
  return nobody;
}

}  // namespace bellwether::replication
