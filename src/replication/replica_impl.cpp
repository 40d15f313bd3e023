#include "replication/replica_impl.hpp"

#include <algorithm>
#include <string>
#include <variant>

namespace bellwether::replication {
namespace {

// That another node's turn takes: it notices that nobody leads, gives way for two rounds, and tries.
constexpr std::uint64_t turn_rounds = 4;
constexpr std::uint64_t abstention_rounds = 10;

}  // namespace

// ---- rounds

void Replica::Impl::begin_round() {
  core.round_heartbeats = 1;
  begin_heartbeat();
  ask_everybody(core.bully.open_round(std::nullopt));
}

// An urgent round that takes the place of another one goes on with the running heartbeat, or losses without end would
// put off whatever ends with it (E10).
void Replica::Impl::begin_urgent_round(std::optional<Ballot> lost) {
  core.round_heartbeats = 1;
  if (!core.bully.is_urgent()) begin_heartbeat();
  ask_everybody(core.bully.open_urgent_round(lost));
  end_urgent_round_if_over();
}

void Replica::Impl::ask_everybody(HeartbeatRequest request) {
  request.sure = core.log.sure();
  for (const NodeId target : core.heartbeat_targets()) core.send(target, request);
}

// E10: another voter has lost the leader, too. An urgent round goes on, since its answers may be half-way here, and the
// voters that may still be happy are asked again.
void Replica::Impl::look_again() {
  if (!core.bully.is_urgent()) return begin_urgent_round(std::nullopt);
  for (const NodeId voter : core.config().voters()) {
    const bool is_unhappy = core.bully.has_answered(voter) && !core.bully.replies().at(voter).happy;
    if (voter != core.options.self && !is_unhappy) core.send(voter, core.bully.ask_again(voter));
  }
}

void Replica::Impl::begin_heartbeat() {
  deadline = core.now + core.options.heartbeat;
  has_put_off_end = false;
  refuse_late_waiters();
}

// E17: a node that was held up itself first reads what came meanwhile, or it would take the others to be silent.
bool Replica::Impl::puts_off_end() {
  const Ticks grace = core.options.heartbeat / 4;
  if (has_put_off_end || core.now < deadline + grace) return false;
  has_put_off_end = true;
  deadline = core.now + grace;
  return true;
}

void Replica::Impl::end_heartbeat() {
  core.follow_disk();
  if (!core.is_round_too_short()) return end_round();
  ++core.round_heartbeats;
  begin_heartbeat();
}

void Replica::Impl::end_urgent_round_if_over() {
  if (core.bully.is_urgent_round_over(core.config().voters())) end_round();
}

void Replica::Impl::end_round() {
  const bool was_happy = core.bully.is_happy();
  core.bully.learn_leader();
  if (core.role == Role::candidate && !core.bully.owns_leader()) step_down();
  core.count_silence();
  core.count_failures();
  core.agree_on_time();
  archive_wait.end_round();
  if (candidate) candidate->count_round();
  if (rounds_to_stand_back > 0) --rounds_to_stand_back;
  if (rounds_to_abstain > 0) --rounds_to_abstain;
  if (leader && leader->cannot_replicate()) give_up_leadership();
  const bool raises = core.bully.close_round(
      {.voters = core.config().voters(),
       .promised = core.promised,
       .last = core.ranked_last(),
       .in_sync_from = core.in_sync_from(),
       .is_tired = !leader && (!candidate || candidate->is_tired()),
       .is_unfit = core.disk_stalled() || !core.log.is_whole(),
       .has_room = core.has_room(),
       .stands_back = stands_back() || rounds_to_abstain > 0,
       .heartbeats = core.round_heartbeats,
       .is_receiving = candidate ? core.is_receiving() : core.peer(core.bully.leader().id).is_sending});
  judged_once = true;
  if (raises) core.peers[core.bully.leader().id].stability.on_failure();
  if (raises) raise_ballot(core.bully.why_nobody_leads());
  do_round_duties();
  for (auto& [id, facts] : core.peers) facts.is_sending = false;
  const bool lost_leader =
      was_happy && !core.bully.is_happy() && core.is_voter() && !core.bully.owns_leader();
  if (lost_leader) {  // ask again at once, and make the others look too
    begin_urgent_round(core.bully.leader());
  } else {
    begin_round();
  }
}

// L12. At the beginning of a heartbeat: the end of one may be put off once.
void Replica::Impl::refuse_late_waiters() {
  core.answer_all(core.waiters.refuse_older_than(
      core.now > core.options.answer_within ? core.now - core.options.answer_within : 0, ErrorCode::unknown));
  if (leader) leader->refuse_late_waiters();
}

void Replica::Impl::do_round_duties() {
  if (leader) {
    if (leader->end_round()) raise_ballot("a member promised itself to a candidate that is gone");
  } else if (candidate) {
    act_on(archive_wait.stalls_candidate() ? Candidate::Outcome::gives_way : candidate->end_round());
  }
  if (!leader) reads.ask_again();
  repair.end_round();
}

// ---- old copies

void Replica::Impl::begin_doubt() {
  doubt.emplace(core);
  deadline = core.now;  // the first question leaves with the first tick, when the links may be there
  core.notice(
      "this node's files may be an old copy, so it may have forgotten what it had confirmed. It takes no "
      "part before all "
      "other voters have told it what they know");
}

// OC7: the others remember an entry that this node had, and nothing but an older disk can have taken it.
void Replica::Impl::doubt_again() {
  step_down();
  core.answer_all(core.waiters.refuse_all(ErrorCode::unknown));
  reads.refuse_all(ErrorCode::no_leader);
  held_promises.clear();
  follower.on_promised();
  core.histories.forget_strangers();
  core.log.lose(beyond_every_log);
  begin_doubt();
}

// OC5. From here on this node is one with a damaged log, for which S6 holds.
void Replica::Impl::end_doubt(const std::optional<Doubt::Findings>& findings) {
  if (!findings) return;
  doubt.reset();
  core.bully.on_heard(findings->promised);
  core.bully.on_seen_round(findings->round_to_pass);
  if (findings->promised > core.promised) promise(findings->promised);
  core.log.lose(findings->end);
  core.notice(core.log.is_whole()
                  ? "the other voters know nothing that this node has forgotten: it takes part again"
                  : "this node takes part again, and votes as soon as it has got back what its files lack");
  begin_round();
}

void Replica::Impl::hear_in_doubt(NodeId from, const Message& message) {
  if (std::holds_alternative<Removed>(message)) return on(from, Removed{});
  const auto* request = std::get_if<HeartbeatRequest>(&message);
  const auto* reply = std::get_if<HeartbeatReply>(&message);
  if (request != nullptr && request->in_doubt) answer_doubt(from, *request);
  if (reply != nullptr) return end_doubt(doubt->on_reply(from, *reply));
  doubt->on_called(from);
}

// OC4. What the asker had confirmed to this node counts no more, since it may have lost that.
void Replica::Impl::answer_doubt(NodeId from, const HeartbeatRequest& question) {
  core.histories.forget(from);
  if (leader) leader->forget_member(from);
  HeartbeatReply reply = core.bully.answer(question, core.log.last(), core.has_room());
  reply.memory = memory_of(core);
  if (reply.memory) core.send(from, std::move(reply));
}

// OC9. It learns why it is not heard, as long as it asks.
void Replica::Impl::hear_stranger(NodeId from, const Message& message) {
  const auto* request = std::get_if<HeartbeatRequest>(&message);
  if (request == nullptr) return;
  if (request->in_doubt) return answer_doubt(from, *request);
  HeartbeatReply reply;
  reply.round = request->round;
  compare(from, *request, reply);
  if (reply.other) core.send(from, std::move(reply));
}

// A member of another history gets only heartbeats, so that none of its entries is replaced.
void Replica::Impl::withhold_from_strangers() {
  std::erase_if(core.output.messages, [this](const Outgoing& outgoing) {
    const bool is_heartbeat = std::holds_alternative<HeartbeatRequest>(outgoing.message) ||
                              std::holds_alternative<HeartbeatReply>(outgoing.message);
    return !is_heartbeat && core.histories.is_stranger(outgoing.to);
  });
}

void Replica::Impl::compare(NodeId from, const HeartbeatRequest& request, HeartbeatReply& reply) {
  if (!request.sure) return;
  const auto objection = core.histories.compare(from, *request.sure);
  reply.told = objection.told;
  reply.other = objection.other;
  if (objection.other) core.estrange(from, objection.other->index);
}

// OC9. The doubt that is written down has a start with --rejoin join anew, and any other start ask the others once more.
void Replica::Impl::stop_if_majority_differs() {
  if (core.histories.strangers_among(core.config().voters()) < core.config().majority()) return;
  is_of_another_history = true;
  step_down();
  core.answer_all(core.waiters.refuse_all(ErrorCode::unknown));
  reads.refuse_all(ErrorCode::no_leader);
  core.log.lose(beyond_every_log);
}

// ---- ballots

void Replica::Impl::raise_ballot(std::string_view why) {
  // The first election of a new cluster is no news.
  if (core.log.last() > 1) core.notice("this node stands for election: " + std::string(why));
  const Ballot ballot = core.bully.raise(core.promised);
  const RecordNumber record = promise(ballot);
  candidate.emplace(core, record);
  core.become(Role::candidate);
  act_on(candidate->on_durable());
}

// A promise to another's ballot, or to the own one: nothing of a lower ballot is accepted from now on.
RecordNumber Replica::Impl::promise(Ballot ballot) {
  BELLWETHER_ASSERT(ballot > core.promised);
  core.promised = ballot;
  step_down();
  held_promises.clear();
  follower.on_promised();
  return core.journal.write(PromiseRecord{.ballot = ballot});
}

void Replica::Impl::step_down() {
  candidate.reset();
  if (leader) {
    for (const Reader& reader : leader->step_down()) {
      if (const auto* local = std::get_if<RequestId>(&reader)) reads.ask(*local);
    }
    leader.reset();
  }
  core.become(Role::follower);
}

// The others elect as if this node were dead. Its promise would make the candidate fetch entries that cannot pass (E21).
void Replica::Impl::give_up_leadership() {
  core.notice(
      "this node gives up the leadership: its heartbeats reach the other members, but its entries do not. "
      "Check its network for packet loss and a wrong MTU");
  step_down();
  rounds_to_abstain = abstention_rounds;
}

void Replica::Impl::act_on(Candidate::Outcome outcome) {
  if (outcome == Candidate::Outcome::gives_way)
    rounds_to_stand_back = turn_rounds * core.config().voters().size();
  if (outcome == Candidate::Outcome::gave_up || outcome == Candidate::Outcome::gives_way) step_down();
  if (outcome != Candidate::Outcome::established) return;
  const Candidate::Promises promises = candidate->promises();
  // A leader owns its ballot (I1), has lost nothing (S6), and has all that its promisers had (I4).
  BELLWETHER_ASSERT(core.promised.id == core.options.self && core.log.is_whole());
  for (const auto& [id, promised] : promises)
    BELLWETHER_ASSERT(!core.log.is_behind(promised.last_ballot, promised.last));
  candidate.reset();
  leader.emplace(core, promises);
  for (const RequestId request : reads.take_unconfirmed()) leader->read(request);
}

void Replica::Impl::release_promises() {
  std::erase_if(held_promises, [this](HeldPromise& held) {
    if (!core.journal.is_durable(held.waits_for)) return false;
    core.send(held.to, std::move(held.promise));
    return true;
  });
}

// ---- messages

void Replica::Impl::on(NodeId from, const HeartbeatRequest& request) {
  if (request.in_doubt) return answer_doubt(from, request);
  if (core.bully.shares_loss(request, is_following_voter())) look_again();
  HeartbeatReply reply = core.bully.answer(request, core.ranked_last(), core.has_room());
  reply.quorum_connected &= may_take_over() && rounds_to_abstain == 0;
  compare(from, request, reply);
  reply.clock_ms = core.time.own_ms();
  reply.has_kept_space = core.room == Room::kept;
  reply.in_sync_from = core.in_sync_from();
  core.send(from, std::move(reply));
}

void Replica::Impl::on(NodeId from, const HeartbeatReply& reply) {
  if (reply.other) {
    if (core.log.contradicts(*reply.other)) core.estrange(from, reply.other->index);
    return;
  }
  if (reply.told && core.log.has_forgotten(*reply.told)) return doubt_again();
  // The answer to a question of a doubt that is over may come from a member that is still in doubt itself (OC3).
  if (reply.memory) return;
  core.bully.on_reply(from, reply);
  if (leader) core.bully.resume_if_heard(core.config().voters());
  if (reply.clock_ms && core.config().has(from)) core.peers[from].clock_offset = *reply.clock_ms - core.now;
  end_urgent_round_if_over();
}

void Replica::Impl::on(NodeId from, const Prepare& prepare) {
  const Ballot ballot = prepare.ballot;
  if (ballot < core.promised || (ballot == core.promised && ballot.id != from)) {
    return core.send(from, Nack{.ballot = ballot, .promised = core.promised});
  }
  // S6: this log does not hold all that it helped to decide, which a promise would be taken for.
  if (LogEnd{prepare.last_ballot, prepare.last} < core.log.lost()) return;
  if (rounds_to_abstain > 0) return;
  RecordNumber waits_for = core.journal.written();
  if (ballot > core.promised) {
    if (!core.bully.is_happy()) core.peers[core.promised.id].stability.on_failure();
    core.bully.on_promised(ballot);
    waits_for = promise(ballot);
  }
  Promise answer{.ballot = ballot,
                 .last_ballot = core.log.last_ballot(),
                 .last = core.log.last(),
                 .decided = core.log.decided(),
                 .missing = std::nullopt};
  if (core.log.is_ahead_of(prepare.last_ballot, prepare.last)) {
    Missing missing = core.log.missing(prepare.last, prepare.last_ballot, prepare.decided, core.chunk());
    const EntryRange& entries = missing.entries;
    const bool is_small =
        core.log.knows_sizes_from(entries.previous + 1) &&
        core.log.bytes_between(entries.previous, entries.end - 1) <= core.options.small_transfer_bytes_max;
    if (is_small || missing.base) answer.missing = std::move(missing.entries);
    answer.snapshot = missing.base;
  }
  held_promises.push_back({.waits_for = waits_for, .to = from, .promise = std::move(answer)});
  release_promises();
}

void Replica::Impl::on(NodeId from, Promise& promise) {
  if (candidate && promise.ballot == core.promised) act_on(candidate->on_promise(from, std::move(promise)));
}

void Replica::Impl::on(NodeId from, const Pull& pull) {
  if (pull.ballot != core.promised) return;
  // Damage since the promise may have brought back replaced entries, which the candidate would adopt (S6).
  if (!core.log.is_whole()) return;
  const SnapshotPtr& base = core.log.base();
  if (pull.snapshot && base && pull.snapshot->index == base->index &&
      pull.snapshot->position <= base->state_bytes()) {
    // To a candidate: nothing that a leader would say stands in it.
    SnapshotChunk chunk = chunk_of(*base, pull.snapshot->position, core.options.snapshot_chunk_bytes);
    chunk.ballot = core.promised;
    return core.send(from, std::move(chunk));
  }
  Missing missing = core.log.missing(pull.last, pull.last_ballot, pull.decided, core.chunk());
  core.send(from,
            Suffix{.ballot = pull.ballot, .entries = std::move(missing.entries), .snapshot = missing.base});
}

void Replica::Impl::on(NodeId from, const Suffix& suffix) {
  if (candidate && suffix.ballot == core.promised) act_on(candidate->on_suffix(from, suffix));
}

void Replica::Impl::on(NodeId from, const Accept& accept) {
  if (!follows(from, accept.ballot)) return;
  const bool is_new_leader = !follower.has_heard_leader();
  follower.on_accept(accept);
  // The former leader has dropped the reads that wait here, and the end of a long round is far off (Q2).
  if (is_new_leader && follower.has_heard_leader()) reads.ask_again();
}

void Replica::Impl::on(NodeId from, const SnapshotChunk& chunk) {
  core.has_met_archive = core.has_met_archive || chunk.has_archive;
  if (candidate && chunk.ballot == core.promised) return act_on(candidate->on_snapshot(from, chunk));
  if (follows(from, chunk.ballot)) follower.on_snapshot(from, chunk);
}

// L5: what a leader sends counts if its ballot is not below the promised one, which it may raise.
bool Replica::Impl::follows(NodeId from, Ballot ballot) {
  if (ballot < core.promised) {
    core.send(from, Nack{.ballot = ballot, .promised = core.promised});
    return false;
  }
  if (ballot.id == core.options.self) return false;
  rounds_to_abstain = 0;
  if (ballot > core.promised) {
    core.bully.on_promised(ballot);
    promise(ballot);  // D8: its record stands before those of the entries
  }
  return true;
}

void Replica::Impl::on(NodeId from, const Accepted& accepted) {
  if (leader && accepted.ballot == core.promised) leader->on_accepted(from, accepted);
}

void Replica::Impl::on(NodeId from, const Mismatch& mismatch) {
  if (leader && mismatch.ballot == core.promised) leader->on_mismatch(from, mismatch);
}

void Replica::Impl::on(NodeId, const Nack& nack) { core.bully.on_seen_round(nack.promised.round); }

void Replica::Impl::on(NodeId, const TakeOver& take_over) {  // H2
  if (take_over.ballot == core.promised && is_following_voter() && !core.disk_stalled() && may_take_over())
    raise_ballot("the leader hands over to it");
}

void Replica::Impl::on(NodeId from, const Removed&) {  // X2
  removed = true;
  core.journal.write(RemovedRecord{});
  step_down();
  core.answer_all(core.waiters.refuse_all(ErrorCode::unknown));
  reads.refuse_all(ErrorCode::removed);
  core.notice(name_of(from) + " says that this node is no longer a member of the cluster");
}

void Replica::Impl::on(NodeId from, const ReadIndexRequest& request) {
  if (leader) leader->read(RemoteReader{.id = from, .request = request.request});
}

void Replica::Impl::on(NodeId, const ReadIndexReply& reply) { reads.on_reply(reply); }

// ---- clients

std::optional<NodeId> Replica::Impl::known_leader() const {
  if (!takes_part() || doubt) return std::nullopt;
  if (leader) return core.bully.is_suspended() ? std::nullopt : std::optional(core.options.self);
  const bool follows =
      core.bully.is_happy() && core.bully.leader() == core.promised && follower.has_heard_leader();
  return follows ? std::optional(core.promised.id) : std::nullopt;
}

// P8. None: an established leader that may append.
std::optional<Refused> Replica::Impl::refusal() const {
  Refused refused;
  if (removed) {
    refused.code = ErrorCode::removed;
  } else if (leaving) {
    refused.code = ErrorCode::leaving;
  } else if (doubt || is_of_another_history) {
    refused.code = ErrorCode::no_leader;
  } else if (leader && !core.bully.is_suspended()) {
    if (!leader->is_handing_over()) return std::nullopt;
    refused.code = ErrorCode::retry;
  } else if (const auto known = known_leader()) {  // it hears a majority, even if this node does not
    refused.code = ErrorCode::not_leader;
    refused.leader = *known;
  } else if (leader || (judged_once && !core.config().voters().empty() &&
                        core.answering_voters().size() < core.config().majority())) {
    refused.code = ErrorCode::no_majority;
  } else {
    refused.code = ErrorCode::no_leader;
  }
  return refused;
}

bool Replica::Impl::may_serve(RequestId request) {
  auto refused = refusal();
  if (!refused) return true;
  core.answer(request, *std::move(refused));
  return false;
}

}  // namespace bellwether::replication
