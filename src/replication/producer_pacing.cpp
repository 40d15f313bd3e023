#include "replication/producer_pacing.hpp"

#include <algorithm>

namespace bellwether::replication {
namespace {

// Producers get this share of what a lagging member acknowledges, and the rest reduces its lag.
constexpr double producers_share = 0.5;
// The floor rate is this share of the majority's rate, so that one bad member cannot stop the messages.
constexpr double floor_share = 0.1;
// These times are multiples of the tolerance, and last about 4 s, 2 s and 1 s in a node.
constexpr Ticks watched_for_tolerances = 25;
constexpr Ticks held_for_tolerances = 12;
constexpr Ticks rate_horizon_tolerances = 6;
// A member acknowledges a whole chunk at once, and the credit for one has to fit.
constexpr double credit_bursts_max = 16;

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

// Either credit lets a batch pass, and the other one's debt is then cancelled.
void ProducerPacing::on_messages(std::uint64_t bytes) {
  const auto spend = [bytes, keeps_debt = is_holding()](double& credit) {
    credit = (keeps_debt ? credit : std::max(credit, 0.0)) - static_cast<double>(bytes);
  };
  spend(floor_credit_bytes_);
  for (auto& [id, member] : members_) spend(member.credit_bytes);
}

void ProducerPacing::on_large_commands(std::uint64_t bytes) {
  keys_credit_bytes_ = std::max(keys_credit_bytes_, 0.0) - static_cast<double>(bytes);
  on_messages(bytes);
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
  // The commits of a single voter have crossed no link, so they do not tell what a member can copy.
  if (is_only_voter(replica)) {
    committed_bytes_ = committed_ticks_ = 0;
    floor_rate_ = burst_bytes_ / static_cast<double>(tolerance_);
  }
  const double floor_rate = floor_rate_at(replica, floor_rate_);
  floor_credit_bytes_ = std::min(floor_credit_bytes_ + floor_rate * elapsed,
                                 std::max(burst_bytes_, floor_rate * static_cast<double>(tolerance_)));
  keys_credit_bytes_ = std::min(keys_credit_bytes_ + floor_rate / 2 * elapsed, burst_bytes_);
  const state::Members& config = replica.tail_state().members();
  const auto is_to_vote = [&config](NodeId id) {
    const state::Member* member = config.find(id);
    return member != nullptr &&
           (member->votes || (!member->stays_learner && config.voters().size() < limits::voters_max));
  };
  std::erase_if(members_, [&](const auto& known) { return !is_to_vote(known.first); });
  for (const auto& [id, member] : config.all()) {
    if (id != replica.promised().id && is_to_vote(id)) follow_member(replica, id);
  }
  if (is_holding()) {
    held_by_ = member_without_credit();
    held_at_ = now;
  } else if (now >= held_at_ + held_for_tolerances * tolerance_) {
    held_by_ = nobody;
  }
}

// Waiting helps only a member that makes progress, and faster than the producers' floor rate.
void ProducerPacing::follow_member(const Replica& replica, NodeId id) {
  const PeerView peer = replica.peer(id);
  const Backlog backlog = replica.backlog_of(id);
  Member& member = members_[id];
  const Index match = replica.last() - peer.lag.value_or(replica.last());
  const auto acknowledged_bytes = static_cast<double>(replica.estimated_bytes(member.match, match));
  member.match = match;
  const bool is_fast_enough = backlog.copy_rate > floor_rate_at(replica, floor_rate_);
  if (backlog.is_behind && is_fast_enough)
    member.watched_until = followed_at_ + watched_for_tolerances * tolerance_;
  // A full credit carries a moderate load until a returning member acknowledges its first chunk.
  const double credit_bytes_max = credit_bursts_max * burst_bytes_;
  if (!member.is_paced) member.credit_bytes = backlog.is_starting ? credit_bytes_max : 0;
  member.credit_bytes =
      std::min(member.credit_bytes + producers_share * acknowledged_bytes, credit_bytes_max);
  const bool helps = backlog.is_starting || (is_fast_enough && followed_at_ < member.watched_until);
  member.is_paced = helps && peer.has_room && backlog.copy_time > tolerance_;
}

NodeId ProducerPacing::member_without_credit() const {
  for (const auto& [id, member] : members_) {
    if (member.is_paced && member.credit_bytes < 0) return id;
  }
  return nobody;
}

}  // namespace bellwether::replication
