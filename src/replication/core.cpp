#include "replication/core.hpp"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "replication/quorum.hpp"

namespace bellwether::replication {

Core::Core(Options chosen, const StableState& stable, Ticks start)
    : options(std::move(chosen)),
      now(start),
      log(stable, journal),
      bully({.self = options.self,
             .priority = options.priority,
             .preferred_lag = options.preferred_lag,
             .heartbeat = options.heartbeat,
             .incarnation = options.incarnation},
            stable.promised()),
      promised(stable.promised()) {
  bully.on_time(now);
}

const PeerFacts& Core::peer(NodeId member) const {
  static constexpr PeerFacts unknown;
  const auto found = peers.find(member);
  return found == peers.end() ? unknown : found->second;
}

bool Core::is_receiving() const {
  return std::ranges::any_of(peers, [](const auto& known) { return known.second.is_sending; });
}

std::vector<NodeId> Core::answering_voters() const {
  std::vector<NodeId> voters;
  std::ranges::copy_if(config().voters(), std::back_inserter(voters),
                       [this](NodeId voter) { return voter == options.self || answered_last_round(voter); });
  return voters;
}

std::vector<NodeId> Core::possible_voters() const {
  std::vector<NodeId> voters;
  std::ranges::set_union(config().voters(), log.decided_state().members().voters(),
                         std::back_inserter(voters));
  return voters;
}

std::set<NodeId> Core::heartbeat_targets() const {
  std::set<NodeId> targets;
  const state::Members& decided = log.decided_state().members();
  std::ranges::copy_if(options.contacts, std::inserter(targets, targets.end()),
                       [&decided](NodeId contact) { return !decided.knows_removed(contact); });
  for (const auto& [id, member] : config().all()) targets.insert(id);
  targets.insert(bully.leader().id);
  targets.erase(nobody);
  targets.erase(options.self);
  return targets;
}

// A learner far away must not slow down the elections. Only the leader waits for one that is to get a vote, because it
// could else never be found to have caught up (G5).
bool Core::is_round_too_short() const {
  const auto takes_longer = [this](NodeId id) {
    return bully.has_link(id) && bully.round().heartbeats_to_wait_for(id) > round_heartbeats;
  };
  const bool promotes = role == Role::leader && config().voters().size() < limits::voters_max;
  return takes_longer(bully.leader().id) || std::ranges::any_of(config().all(), [&](const auto& known) {
           const auto& [id, member] = known;
           return (member.votes || (promotes && !member.stays_learner)) && takes_longer(id);
         });
}

bool Core::reaches_majority(NodeId member) const {
  const auto reply = bully.replies().find(member);
  return reply == bully.replies().end() ? peer(member).reaches_majority : reply->second.quorum_connected;
}

void Core::count_silence() {
  // The links also report on nodes that the configuration does not list yet, and do not repeat those reports.
  std::erase_if(peers, [this](const auto& known) {
    return !config().has(known.first) && !known.second.is_link_stuck && !known.second.is_sending;
  });
  for (auto& [id, facts] : peers)
    if (!config().has(id)) facts.silent_heartbeats.reset();
  for (const auto& [id, member] : config().all()) {
    if (id == options.self) continue;
    PeerFacts& facts = peers[id];
    facts.silent_heartbeats =
        bully.round().shows_life(id) ? 0 : facts.silent_heartbeats.value_or(0) + round_heartbeats;
    const Room acknowledged = std::exchange(facts.room_in_round, Room::enough);
    if (!bully.has_answered(id)) continue;
    const auto& reply = bully.replies().at(id);
    // The reply dates from the beginning of the round, and the disk may have filled up since (S5).
    const Room replied = reply.room ? Room::enough : reply.has_kept_space ? Room::kept : Room::low;
    facts.room = std::max(replied, acknowledged);
    facts.reaches_majority = reply.quorum_connected;
  }
  replacements.end_round(config(), peers);
}

// A node that hears no majority cannot tell who has failed (H4).
void Core::count_failures() {
  const bool hears_majority = answering_voters().size() >= config().majority();
  heartbeats_without_majority = hears_majority ? 0 : heartbeats_without_majority + round_heartbeats;
  // A few lost heartbeats are no outage, or a lossy network would keep a dead member for ever.
  const bool is_outage = heartbeats_without_majority >= Stability::failure_heartbeats_min;
  if (hears_majority) heartbeats_since_outage += round_heartbeats;
  if (is_outage) heartbeats_since_outage = 0;
  for (auto& [id, facts] : peers) {
    if (bully.has_answered(id)) facts.stability.on_healthy(round_heartbeats);
    if (facts.silent_heartbeats.value_or(0) < Stability::failure_heartbeats_min) continue;
    hears_majority ? facts.stability.on_failure() : facts.stability.excuse_outage();
  }
}

std::uint64_t Core::silence_since_outage(NodeId member) const {
  return std::min(peer(member).silent_heartbeats.value_or(0), heartbeats_since_outage);
}

// A member that sends no clock counts as agreeing with this one. A member that misses a round counts with its last
// clock, or a single fast clock would then date the leader's entries.
void Core::agree_on_time() {
  std::erase_if(clock_offsets, [this](const auto& item) { return !config().is_voter(item.first); });
  const std::vector<NodeId> answering = answering_voters();
  if (answering.size() < config().majority()) return;
  for (const NodeId voter : answering) {
    if (voter == options.self) {
      clock_offsets[voter] = time.own_ms() - now;
    } else if (bully.has_answered(voter)) {
      clock_offsets[voter] = bully.replies().at(voter).clock_ms.value_or(time.own_ms()) - now;
    }
  }
  std::vector<std::uint64_t> clocks;
  for (const auto& [voter, offset] : clock_offsets) clocks.push_back(now + offset);
  time.on_round(std::move(clocks), config().majority());
}

// The agreed time is up to two rounds old. A voter read its clock before its reply arrived, so that clock has advanced by
// at least the ticks since then (TM4).
std::uint64_t Core::reached_ms() const {
  // The clocks and the ticks are each truncated to milliseconds.
  constexpr std::uint64_t rounding_ms = 2;
  std::vector<std::uint64_t> clocks;
  for (const NodeId voter : config().voters()) {
    const auto offset = peer(voter).clock_offset;
    if (voter == options.self) {
      clocks.push_back(time.own_ms());
    } else {
      clocks.push_back(offset && answers(voter) ? now + *offset : 0);
    }
  }
  const std::uint64_t reached =
      clocks.empty() ? 0 : largest_on_majority(std::move(clocks), config().majority());
  return reached - std::min(reached, rounding_ms);
}

void Core::follow_disk() {
  const std::uint64_t before = journal.stalled_rounds();
  journal.end_round();
  if (journal.stalled_rounds() == stalled_after_rounds) {
    notice("this node's disk has finished no write for " + std::to_string(stalled_after_rounds) +
           " heartbeats: until it does, this node counts for no majority, and leads only if no other can");
  } else if (before >= stalled_after_rounds && journal.stalled_rounds() == 0) {
    notice("this node's disk has finished a write again, after " + std::to_string(before + 1) +
           " heartbeats");
  }
}

namespace {

bool may_carry_log(const Message& message) {
  if (const auto* promise = std::get_if<Promise>(&message)) return promise->missing.has_value();
  return std::holds_alternative<Accept>(message) || std::holds_alternative<Suffix>(message) ||
         std::holds_alternative<SnapshotChunk>(message) || std::holds_alternative<Entries>(message);
}

}  // namespace

void Core::send(NodeId to, Message message) {
  // A member may have been downgraded while it was down and the level rose. It must store nothing that it cannot read (KV11).
  if (may_carry_log(message) && levels.is_known_to_lack(to, log.tail_state().level())) return;
  if (auto* chunk = std::get_if<SnapshotChunk>(&message)) chunk->has_archive = keeps_archive();
  output.messages.push_back({.to = to, .message = std::move(message)});
}

void Core::answer(RequestId request, Answer answer) {
  output.answers.push_back({.request = request, .answer = std::move(answer)});
}

void Core::answer_all(std::vector<ClientAnswer> answers) {
  if (output.answers.empty()) {
    output.answers = std::move(answers);
  } else {
    std::ranges::move(answers, std::back_inserter(output.answers));
  }
}

void Core::refuse(RequestId request, ErrorCode code, std::string reason) {
  Refused refused;
  refused.code = code;
  refused.reason = std::move(reason);
  answer(request, std::move(refused));
}

void Core::become(Role next, Index start) {
  if (role == next && next == Role::follower) return;
  role = next;
  output.role_changes.push_back({.role = next, .ballot = promised, .start = start});
}

void Core::advance(Index upto) {
  for (DecidedEntry& decided : log.advance(upto)) {
    run_commands(decided.index);
    answer_all(waiters.on_decided(decided.index, decided.entry->ballot));
    output.decided.push_back(std::move(decided));
  }
}

void Core::run_commands(Index upto) {
  CommandQueue& queue = log.commands();
  const auto has_time = [this] { return (commands_run + commands_run).is_within(options.small_entry); };
  while (queue.next().value_or(upto + 1) <= upto && !queue.waits_for_large_run() && has_time()) {
    const bool is_awaited = waiters.wait_at(*queue.next());
    if (const auto run = queue.run_small(options.small_entry, is_awaited)) {
      // An entry whose commands do nothing still costs some time.
      commands_run += run->cost + Cost{.records = 1};
      on_ran(run->outcomes);
    } else {
      output.large_runs.push_back(queue.begin_large_run(is_awaited || role == Role::leader));
    }
  }
}

void Core::on_ran(const EntryOutcomes& outcomes) {
  output.has_run = true;
  answer_all(waiters.on_decided(outcomes.index, outcomes.ballot, &outcomes.of_groups));
  if (!keeps_store_at || log.ran() < *keeps_store_at) return;
  output.kept_store = KeptStore{.index = *keeps_store_at, .store = store()};
  keeps_store_at.reset();
}

void Core::decode(SnapshotAssembly snapshot, NodeId from) {
  decoding = Decoding{.of = snapshot.name(), .from = from, .ballot = promised};
  output.received = std::make_shared<SnapshotAssembly>(std::move(snapshot));
}

void Core::adopt(SnapshotAssembly::Whole snapshot) {
  const Index index = snapshot.base->index;
  if (index <= log.decided()) return;
  if (log.has(index, snapshot.base->ballot)) return advance(index);
  log.install(snapshot.base, std::move(snapshot.state));
  answer_all(waiters.on_installed(index, log.decided_state()));
  keeps_store_at.reset();
  output.kept_store.reset();
  output.installed = log.base();
  output.decided.clear();  // of this step; it stands for them
}

void Core::estrange(NodeId member, Index index) {
  if (histories.is_stranger(member)) return;
  histories.estrange(member, index);
  notice("the logs of " + name_of(member) + " and of this node are of two histories: entry " +
         std::to_string(index) +
         " or one before it differs, although both had committed it. Neither hears the other any more. One "
         "of them went back to an old copy of its disk or its files");
}

void Core::notice_unreadable(const Decoding& decoded, const Error& error) {
  notice("the snapshot of entry " + std::to_string(decoded.of.index) + " that node " +
         std::to_string(number(decoded.from)) + " sent is of no use: " + error.what);
}

}  // namespace bellwether::replication
