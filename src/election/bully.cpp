#include "election/bully.hpp"

#include <algorithm>
#include <string>
#include <tuple>

#include "base/assert.hpp"

namespace bellwether::election {

struct Bully::Votes {
  std::size_t self = 0;       // 1 if this node votes
  std::size_t answering = 0;  // voters that answered, without self
  std::size_t in_time = 0;    // of them: to this very round
  std::size_t not_ahead = 0;  // of them: those that know no ballot above ours
  std::size_t silent = 0;     // they did not answer, and are connected
  bool any_happy = false;
  bool any_ahead_and_happy = false;
};

Bully::Bully(const BullyOptions& options, Ballot promised)
    : options_(options),
      round_(options.heartbeat, options.incarnation),
      ballot_{.round = 0, .priority = options.priority, .id = options.self},
      leader_(promised),
      greatest_round_seen_(promised.round) {}

HeartbeatRequest Bully::open_round(std::optional<Ballot> lost) { return round_.open(lost); }

HeartbeatRequest Bully::open_urgent_round(std::optional<Ballot> lost) {
  urgent_ = true;
  round_.outdate_questions();
  return open_round(lost);
}

HeartbeatReply Bully::answer(const HeartbeatRequest& request, Index last, bool has_room) const {
  return {.round = request.round,
          .ballot = ballot_,
          .leader = leader_,
          .happy = happy_,
          .quorum_connected = quorum_connected_,
          .last = last,
          .priority = options_.priority,
          .room = has_room};
}

void Bully::on_reply(NodeId from, const HeartbeatReply& reply) {
  if (!round_.on_reply(from, reply)) return;
  if (reply.ballot == leader_ && reply.happy && !owns_leader()) happy_ = true;  // E7
}

void Bully::resume_if_heard(std::span<const NodeId> voters) {
  if (!suspended_ || !owns_leader()) return;
  const Votes votes = count(voters);
  if (votes.self + votes.not_ahead <= voters.size() / 2) return;
  suspended_ = false;
  happy_ = true;
}

void Bully::learn_leader() {
  urgent_ = false;
  for (const auto& [id, reply] : replies()) {
    leader_ = std::max(leader_, reply.ballot);
    // R3: the voter has promised that ballot. It may have been this node's own, before its disk went back unnoticed.
    on_seen_round(reply.leader.round);
  }
}

Bully::Votes Bully::count(std::span<const NodeId> voters) const {
  Votes votes;
  for (const NodeId voter : voters) {
    if (voter == options_.self) {
      votes.self = 1;
      continue;
    }
    const auto found = replies().find(voter);
    if (found == replies().end()) {
      if (has_link(voter)) ++votes.silent;
      continue;
    }
    const HeartbeatReply& reply = found->second;
    ++votes.answering;
    if (round_.has_answered_in_time(voter)) ++votes.in_time;
    votes.any_happy |= reply.happy;
    if (reply.leader <= ballot_) ++votes.not_ahead;
    votes.any_ahead_and_happy |= reply.leader > ballot_ && reply.happy;
  }
  return votes;
}

bool Bully::close_round(const Situation& situation) {
  const Votes votes = count(situation.voters);
  const std::size_t majority = situation.voters.size() / 2 + 1;
  quorum_connected_ = votes.self == 1 && votes.answering + 1 >= majority;
  judge(situation, votes);
  fresh_ = false;
  // A late answer may keep a leader, but it does not say what its sender thinks now, so it deposes none (E2).
  const bool knows_majority = quorum_connected_ && votes.in_time + 1 >= majority;
  const bool may_raise =
      !happy_ && knows_majority && !situation.is_unfit && !situation.stands_back && !votes.any_happy;  // E6
  if (may_raise && yielded_ < rounds_to_yield(situation)) {
    ++yielded_;
    return false;
  }
  yielded_ = 0;
  return may_raise;
}

void Bully::judge(const Situation& situation, const Votes& votes) {
  judge_own_leadership(situation, votes);
  if (owns_leader() || fresh_) return;
  const auto leads = [this](const auto& answer) { return answer.second.ballot == leader_; };
  const auto answer = std::ranges::find_if(replies(), leads);
  if (answer == replies().end()) {
    // An owner that answers without its ballot is not silent: it has restarted.
    happy_ = happy_ && !round_.has_answered_in_time(leader_.id) && forgives(situation);
  } else {
    happy_ = answer->second.happy;
    forgiven_ = 0;
  }
}

void Bully::judge_own_leadership(const Situation& situation, const Votes& votes) {
  const std::size_t majority = situation.voters.size() / 2 + 1;
  const std::size_t potential = votes.self + votes.not_ahead;
  if (potential >= majority) {
    suspended_ = false;
    if (owns_leader()) forgiven_ = 0;
  } else if (!owns_leader() || potential + votes.silent < majority || !forgives(situation)) {
    suspended_ = true;
  }
  if (owns_leader()) happy_ = !situation.is_tired && (!suspended_ || votes.any_ahead_and_happy);
}

// E16: those who are silent may be held up, or what they sent may.
// What has delayed the answers of one voter may strike any other next, so the greatest patience counts for all (E19).
bool Bully::forgives(const Situation& situation) {
  // A member whose entries are arriving is alive, and its heartbeats may be queued after them (M5).
  std::uint64_t patience = situation.is_receiving ? patience_heartbeats_max : 0;
  if (round_.do_delays_recur()) {
    for (const NodeId voter : situation.voters) patience = std::max(patience, round_.patience_with(voter));
  }
  if (forgiven_ >= forgiven_rounds + patience / situation.heartbeats) return false;
  ++forgiven_;
  return true;
}

// Returns for how many rounds this node leaves the election to voters of a higher rank, or 0 if there is none (E4).
// Nobody leads while a candidate fetches what it lacks, so the log counts before the bully's order of priority and id.
// The rank is only a preference, and any order is safe.
int Bully::rounds_to_yield(const Situation& situation) const {
  Index longest = situation.last;
  Index in_sync_from = situation.in_sync_from;
  for (const NodeId voter : situation.voters) {
    const auto found = replies().find(voter);
    if (found == replies().end()) continue;
    longest = std::max(longest, found->second.last);
    in_sync_from = std::max(in_sync_from, found->second.in_sync_from);
  }
  // All logs that are in sync rank alike, and the others by their length.
  const auto rank = [&](Index last, bool has_room, std::uint32_t priority, NodeId id) {
    return std::tuple(std::min(last, in_sync_from), last + options_.preferred_lag >= longest, has_room,
                      priority, id);
  };
  const auto own = rank(situation.last, situation.has_room, options_.priority, options_.self);
  const bool is_outranked = std::ranges::any_of(situation.voters, [&](NodeId voter) {
    const auto found = replies().find(voter);
    if (voter == options_.self || found == replies().end()) return false;
    const HeartbeatReply& reply = found->second;
    return reply.quorum_connected && rank(reply.last, reply.room, reply.priority, voter) > own;
  });
  if (!is_outranked) return 0;
  return situation.last >= in_sync_from ? yield_rounds : out_of_sync_yield_rounds;
}

Ballot Bully::raise(Ballot promised) {
  const std::uint64_t highest = std::max({leader_.round, promised.round, greatest_round_seen_});
  ballot_ = {.round = highest + 1, .priority = options_.priority, .id = options_.self};
  // No ballot is used twice (I1). The codec bounds the rounds of other members, so the sum cannot wrap around.
  BELLWETHER_ASSERT(ballot_ > leader_ && ballot_ > promised);
  leader_ = ballot_;
  happy_ = true;
  suspended_ = false;
  forgiven_ = forgiven_rounds;
  round_.outdate_questions();
  return ballot_;
}

void Bully::on_heard(Ballot ballot) {
  leader_ = std::max(leader_, ballot);
  on_seen_round(ballot.round);
}

void Bully::on_promised(Ballot ballot) {
  on_heard(ballot);
  if (leader_ != ballot) return;
  happy_ = true;
  fresh_ = true;
  forgiven_ = forgiven_rounds;
  round_.outdate_questions();
}

void Bully::on_seen_round(std::uint64_t round) {
  greatest_round_seen_ = std::max(greatest_round_seen_, round);
}

bool Bully::on_link_down(NodeId peer, bool is_following_voter) {
  links_up_.erase(peer);
  if (peer != leader_.id || owns_leader() || !is_following_voter) return false;
  happy_ = false;
  fresh_ = false;
  return true;
}

bool Bully::shares_loss(const HeartbeatRequest& request, bool is_following_voter) const {
  return request.lost && *request.lost == leader_ && !happy_ && !owns_leader() && is_following_voter;
}

bool Bully::is_urgent_round_over(std::span<const NodeId> voters) const {
  if (!urgent_) return false;
  return std::ranges::all_of(voters, [this](NodeId voter) {
    const bool is_lost_leader = voter == leader_.id && !round_.shows_life(voter);
    return voter == options_.self || is_lost_leader || !has_link(voter) || round_.has_answered_in_time(voter);
  });
}

std::string Bully::why_nobody_leads() const {
  if (leader_.id == nobody) return "the cluster has had no leader yet";
  if (leader_.id == options_.self) return "it was the last leader or candidate";
  const std::string last = name_of(leader_.id) + ", the last leader or candidate,";
  if (!has_answered(leader_.id) && !has_link(leader_.id)) return last + " cannot be reached";
  std::string why = last + (has_answered(leader_.id) ? " does not lead" : " is silent");
  if (round_.patience_with(leader_.id) == 0) return why;
  return why + "; its answers have come up to " + std::to_string(round_.longest_delay(leader_.id)) +
         " ms late, so the link to it loses packets or one of the two machines is overloaded";
}

}  // namespace bellwether::election
