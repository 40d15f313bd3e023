// election/bully.hpp: who should lead, by quorum-connectivity: a node is happy with a leader while that
// leader is; an unhappy node that hears a majority, and nobody happy, raises its own ballot, the highest
// rank first.
// Source:  consensus.md section 5 (Ng, Haridi, Carbone, "Omni-Paxos", EuroSys 2023, Ballot Leader Election,
//          with the bully's ranks, with the rule that no answering happy voter is overruled, and with
//          link-down hints).
// Units:   rounds; the caller ends each after as many heartbeats as the members' round trips ask for.
// Errors:  none.
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "election/heartbeat_round.hpp"
#include "protocol/ballot.hpp"
#include "protocol/messages.hpp"

namespace bellwether::election {

// A lower rank gives way to a higher one for so many evaluations (E4).
constexpr int yield_rounds = 2;
// A node that is not in sync gives way for longer, until the lowest rank that is in sync has had its turn (E4).
constexpr int out_of_sync_yield_rounds = 2 * yield_rounds + 1;
// In so many rounds in a row silence alone is no reason to act (E16).
constexpr std::uint64_t forgiven_rounds = 1;

struct BullyOptions {
  NodeId self = nobody;
  std::uint32_t priority = 0;
  std::uint64_t preferred_lag = 1'000;  // entries that a node may lack and still be preferred (E4)
  Ticks heartbeat = 100;
  std::uint64_t incarnation = 0;  // random at each start
};

// What the election has to know of the rest of its node when a round ends.
struct Situation {
  std::span<const NodeId> voters;  // of the configuration in force, ascending
  Ballot promised;
  Index last = 0;
  // See HeartbeatReply.
  Index in_sync_from = 0;
  bool is_tired = false;     // it owns the greatest ballot and is a follower, or a candidate without progress
  bool is_unfit = false;     // to lead: its disk is stalled (E12), or has lost entries (S6)
  bool has_room = true;      // on the disk
  bool stands_back = false;  // it could not adopt what the others have: for others to lead
  std::uint64_t heartbeats = 1;  // the round's length
  // A large message is arriving from the leader or, at a candidate, from any member (M5).
  bool is_receiving = false;
};

class Bully {
 public:
  Bully(const BullyOptions& options, Ballot promised);

  // ---- rounds
  void on_time(Ticks now) { round_.on_time(now); }
  HeartbeatRequest open_round(std::optional<Ballot> lost);
  HeartbeatRequest open_urgent_round(std::optional<Ballot> lost);
  HeartbeatRequest ask_again(NodeId peer) { return round_.ask_again(peer); }
  HeartbeatReply answer(const HeartbeatRequest& request, Index last, bool has_room) const;
  void on_reply(NodeId from, const HeartbeatReply& reply);
  // A suspended leader goes on as soon as it hears a majority again, since the end of a long round is far off (E18).
  void resume_if_heard(std::span<const NodeId> voters);
  // The first half of a round's end: the greatest ballot among the answers, whoever gave them (E2).
  void learn_leader();
  // The second half (E3): judges the leader; true: raise the ballot now.
  bool close_round(const Situation& situation);
  Ballot raise(Ballot promised);  // R3: above everything that was ever heard of

  // ---- events between rounds
  void on_promised(Ballot ballot);          // E7: the running round does not judge a new leader
  void on_seen_round(std::uint64_t round);  // E13
  void on_heard(Ballot ballot);             // that somebody has promised
  void on_link_up(NodeId peer) { links_up_.insert(peer); }
  // E8: whether the leader is what was lost: start an urgent round then.
  bool on_link_down(NodeId peer, bool is_following_voter);
  // E10: whether to look again, as the last one that has not noticed the leader's death.
  bool shares_loss(const HeartbeatRequest& request, bool is_following_voter) const;
  // E9: an urgent round ends when all voters that could answer have.
  bool is_urgent_round_over(std::span<const NodeId> voters) const;

  // ---- questions
  Ballot ballot() const { return ballot_; }  // own
  Ballot leader() const { return leader_; }  // greatest known
  bool owns_leader() const { return leader_ == ballot_; }
  bool is_happy() const { return happy_; }
  bool is_quorum_connected() const { return quorum_connected_; }
  bool is_suspended() const {
    return suspended_;
  }  // as a leader it could have nothing accepted by a majority
  const HeartbeatRound::Replies& replies() const { return round_.replies(); }
  const HeartbeatRound& round() const { return round_; }
  bool has_answered(NodeId id) const { return round_.has_answered(id); }
  bool has_link(NodeId peer) const { return links_up_.contains(peer); }
  bool is_urgent() const { return urgent_; }  // the running round
  // For the log, before this node raises its ballot.
  std::string why_nobody_leads() const;

 private:
  struct Votes;  // what the voters among the answers say

  Votes count(std::span<const NodeId> voters) const;
  void judge(const Situation& situation, const Votes& votes);
  void judge_own_leadership(const Situation& situation, const Votes& votes);
  bool forgives(const Situation& situation);
  int rounds_to_yield(const Situation& situation) const;

  BullyOptions options_;
  HeartbeatRound round_;
  Ballot ballot_;
  Ballot leader_;
  std::uint64_t greatest_round_seen_;
  bool happy_ = false;
  bool fresh_ = false;
  bool quorum_connected_ = false;
  bool suspended_ = false;
  bool urgent_ = false;
  int yielded_ = 0;
  // So many silent rounds in a row were forgiven. A leader that was not heard yet begins with its share used up (E16).
  std::uint64_t forgiven_ = forgiven_rounds;
  std::set<NodeId> links_up_;
};

}  // namespace bellwether::election
