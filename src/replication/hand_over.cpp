#include "replication/hand_over.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace bellwether::replication {
namespace {

constexpr std::uint64_t preferred_rounds_min = 3;  // H3
constexpr std::uint64_t blocked_rounds_max = 10;
constexpr std::uint64_t successor_blocked_rounds_max = 100;
constexpr std::uint64_t alive_within_heartbeats = 30;

}  // namespace

// ---- the change that is under way

void HandOver::begin(NodeId target) {
  refuse_waiters();
  target_ = target;
  rounds_ = 0;
  began_ = core_.now;
  tell_target();
}

void HandOver::tell_target() {
  if (!is_under_way()) return;
  const bool is_all_decided = core_.log.decided() == core_.log.last();
  if (is_all_decided && replicator_.match(target_) == core_.log.last())
    core_.send(target_, TakeOver{.ballot = core_.promised});
}

void HandOver::end_round() {
  if (is_under_way() && ++rounds_ > hand_over_rounds_max) give_up();
  tell_target();
}

void HandOver::give_up_if_late() {
  if (is_under_way() && core_.now >= began_ + core_.options.answer_within) give_up();
}

void HandOver::give_up() {
  target_ = nobody;
  refuse_waiters();
}

void HandOver::refuse_waiters() {
  for (const RequestId request : std::exchange(waiters_, {})) core_.refuse(request, ErrorCode::retry);
}

void HandOver::step_down() {
  if (core_.promised.id != target_) return refuse_waiters();
  for (const RequestId request : std::exchange(waiters_, {})) core_.answer(request, AdminDone{});
}

// ---- who should lead next

// Returns true if the voter has the least that a successor needs for this reason (H3). One that reaches no majority
// could not be elected, so a leader that alone reaches one would soon lead again (H1).
bool HandOver::qualifies(NodeId voter, Reason reason) const {
  if (voter == core_.options.self || !core_.answers(voter) || !core_.reaches_majority(voter)) return false;
  if (reason == Reason::stop_or_slow_disk) return true;
  const PeerFacts& facts = core_.peer(voter);
  const bool has_space = facts.room <= (core_.has_kept_space() ? Room::enough : Room::kept);
  if (!core_.bully.has_answered(voter) || !has_space || !replicator_.has_caught_up(voter)) return false;
  if (reason == Reason::full_disk) return true;
  return rounds_preferred_.contains(voter) && rounds_preferred_.at(voter) >= preferred_rounds_min &&
         facts.stability.is_stable();
}

// Returns the first voter in the ranking of H3 that qualifies, or `nobody`.
NodeId HandOver::best_successor(Reason reason) const {
  const auto rank = [&](NodeId id) {
    const PeerFacts& facts = core_.peer(id);
    // The longest log is that of a near member, so a restart does not move the leadership to a distant one.
    const Index stored = reason == Reason::stop_or_slow_disk ? replicator_.match(id) : 0;
    return std::tuple(replicator_.has_nearly_caught_up(id), facts.room == Room::enough,
                      facts.room == Room::kept, facts.stability.is_stable(), stored,
                      core_.config().find(id)->priority, id);
  };
  NodeId best = nobody;
  for (const NodeId voter : core_.config().voters()) {
    if (qualifies(voter, reason) && (best == nobody || rank(voter) > rank(best))) best = voter;
  }
  return best;
}

// Clients are refused as long as a change of leader lasts, so none is begun that cannot succeed.
std::string HandOver::obstacle(NodeId voter) const {
  const std::string name = name_of(voter);
  if (!core_.answers(voter)) return name + " does not answer";
  if (!core_.reaches_majority(voter)) return name + " does not reach a majority of the voters";
  if (replicator_.has_caught_up(voter)) return {};
  const Index lacking = core_.log.decided() - replicator_.match(voter);
  return name + " has not caught up: it lacks " + std::to_string(lacking) + " entries";
}

// H3. While the own disk is stalled, or does not keep up, the leader goes on through the disks of the others. It
// makes way for one of them before its memory is full of what the own disk has not synced.
NodeId HandOver::successor_for_disk() {
  if (rounds_to_lead_without_disk_ > 0) --rounds_to_lead_without_disk_;
  count_rounds_without_disk();
  if (rounds_without_disk_ < stalled_after_rounds && !lags_behind_other_disks()) return nobody;
  if (rounds_to_lead_without_disk_ > 0 || is_under_way()) return nobody;
  rounds_to_lead_without_disk_ = stalled_after_rounds;
  const NodeId successor = best_successor(Reason::stop_or_slow_disk);
  if (successor != nobody) {
    core_.notice("this node's disk does not keep up with those of the others: " + name_of(successor) +
                 " takes over the leadership");
  }
  return successor;
}

// Only rounds count in which something is decided. While the other disks finish nothing either, as when other
// programs write to all of them, another leader would be no better. A disk that is as slow as the own one decides a
// few times at most between two syncs of the own one.
void HandOver::count_rounds_without_disk() {
  const Index durable = core_.log.durable();
  if (durable != durable_at_round_) {
    rounds_without_disk_ = 0;
  } else if (core_.log.decided() > std::max(replicator_.decided_at_round(), durable)) {
    ++rounds_without_disk_;
  }
  durable_at_round_ = durable;
}

// What is decided is on a majority of the disks. Where no other disk is ahead, another leader would change nothing.
bool HandOver::lags_behind_other_disks() const {
  return core_.log.bytes_between(core_.log.durable(), core_.log.decided()) >
         core_.options.unsynced_bytes_max / 2;
}

// S5, H3. A leader without room makes way for a voter that has some. If there is none, the leader leads on for what
// the reserve is for: whoever took over would only find the same.
NodeId HandOver::successor_for_room() {
  if (rounds_to_lead_without_room_ > 0) --rounds_to_lead_without_room_;
  if (core_.has_room()) return nobody;
  // A change of leader holds up the locks, and is in vain unless a majority can take messages.
  const auto takes_messages = [this](NodeId voter) { return qualifies(voter, Reason::full_disk); };
  if (core_.has_kept_space() && std::cmp_less(std::ranges::count_if(core_.config().voters(), takes_messages),
                                              core_.config().majority()))
    return nobody;
  // The change is in vain if its target has become full, too.
  const bool is_in_vain = core_.peer(target_).room > (core_.has_kept_space() ? Room::enough : Room::kept);
  if (!is_in_vain && (is_under_way() || rounds_to_lead_without_room_ > 0)) return nobody;
  const NodeId successor = best_successor(Reason::full_disk);
  if (successor != nobody) rounds_to_lead_without_room_ = stalled_after_rounds;
  return successor;
}

// A new connection works until its first large packet, so a few good rounds must not end the count. The leader stays
// if the others are no majority without it, because its successor would need the same links. Unstable voters do not
// count, or the leadership would keep rotating in a network that is bad for all.
bool HandOver::count_blocked_round() {
  // If the last leader has failed although it is alive, the whole network may be bad. Its successor stays while it
  // commits, which can take seconds for one large entry.
  const PeerFacts& former = core_.peer(predecessor_);
  const bool is_successor =
      former.stability.has_failed() &&
      former.silent_heartbeats.value_or(alive_within_heartbeats) < alive_within_heartbeats;
  if (is_successor && core_.log.decided() > replicator_.decided_at_round()) blockage_ = 0;
  std::size_t electors = 0;
  std::size_t reached = 1;
  for (const NodeId voter : core_.config().voters()) {
    if (voter == core_.options.self || !core_.answers(voter)) continue;
    if (core_.reaches_majority(voter) && core_.peer(voter).stability.is_stable()) ++electors;
    if (!core_.peer(voter).is_link_stuck) ++reached;
  }
  const std::size_t majority = core_.config().majority();
  if (reached < majority && electors >= majority && core_.log.decided() < core_.log.last()) {
    blockage_ += 2;
  } else if (blockage_ > 0) {
    --blockage_;
  }
  return blockage_ >= 2 * (is_successor ? successor_blocked_rounds_max : blocked_rounds_max);
}

// H3. A voter of higher priority gets the leadership back once it could have led for a few rounds in a row.
NodeId HandOver::successor_for_priority() {
  if (is_under_way() || !core_.bully.is_happy() || core_.log.decided() < start_) return nobody;
  for (const NodeId voter : core_.config().voters()) {
    const auto reply = core_.bully.replies().find(voter);
    if (reply == core_.bully.replies().end()) continue;  // a silent round does not count
    const bool is_preferred =
        reply->second.priority > core_.options.priority && qualifies(voter, Reason::full_disk);
    rounds_preferred_[voter] = is_preferred ? rounds_preferred_[voter] + 1 : 0;
  }
  const NodeId successor = best_successor(Reason::priority);
  // If this change fails, the leader leads for a while before it tries again.
  rounds_preferred_.erase(successor);
  return successor;
}

}  // namespace bellwether::replication
