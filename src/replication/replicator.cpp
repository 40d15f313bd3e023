#include "replication/replicator.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "protocol/urgent_messages.hpp"

namespace bellwether::replication {
namespace {

// To tell every decision at once would cost each member a packet and a wake-up for every message that comes alone.
// Mostly the next entries tell it before this time is up.
constexpr Ticks tell_decided_after = 2;
// These times are multiples of the lag tolerance, and last about 0.5 s, 0.8 s, 1.3 s and 2.5 s in a node (L14).
constexpr Ticks hiccup_tolerances_max = 3;
constexpr Ticks copy_tolerances_max = 5;
constexpr Ticks sync_tolerances_max = 8;
constexpr Ticks horizon_tolerances = 16;
// On a congested link a few heartbeats get lost, which says nothing about the member's rate.
constexpr std::uint64_t silent_heartbeats_max = 4;

}  // namespace

Replicator::Replicator(Core& core, const Candidate::Promises& promises)
    : core_(core), decided_at_round_(core.log.decided()) {
  for (const auto& [id, promise] : promises) {
    progress_.emplace(id, Progress(first_missing(promise.last, promise.last_ballot, promise.decided)));
  }
}

// L2: returns the first entry that a member may lack whose log ends like this.
Index Replicator::first_missing(Index last, Ballot last_ballot, Index decided) const {
  return core_.log.shared_with(last, last_ballot, decided) + 1;
}

Progress& Replicator::progress_of(NodeId id) {
  return progress_.try_emplace(id, core_.log.last() + 1).first->second;
}

const Progress* Replicator::progress(NodeId member) const {
  const auto found = progress_.find(member);
  return found == progress_.end() ? nullptr : &found->second;
}

Index Replicator::match(NodeId member) const {
  const Progress* known = progress(member);
  return known == nullptr || core_.histories.is_stranger(member) ? 0 : known->match;
}

void Replicator::forget(NodeId member) { progress_.insert_or_assign(member, Progress(core_.log.last() + 1)); }

// Latency is no backlog. So neither the entries that are still travelling count, nor a wait for a sync alone (L14).
Backlog Replicator::backlog(NodeId member) const {
  const Progress* known = progress(member);
  if (known == nullptr) return {};
  const Log& log = core_.log;
  const Ticks tolerance = core_.options.lag_tolerance;
  const election::RoundTrips* trips = core_.bully.round().round_trips(member);
  const auto due_after = [&](Ticks wait) {
    const Ticks age =
        std::min(wait + (trips == nullptr ? 0 : trips->usual()), horizon_tolerances * tolerance);
    return commits_.last_before(core_.now - std::min(age, core_.now));
  };
  const Index next = std::min(known->match + 1, log.last());
  Backlog backlog{.copy_rate = known->copy_rate.at(core_.now, log.estimated_bytes(known->match, next),
                                                   copy_tolerances_max * tolerance)};
  const Index due = due_after(tolerance);
  if (known->match >= due) return backlog;
  const auto bytes = static_cast<double>(log.estimated_bytes(known->match, due));
  backlog.copy_time = backlog.copy_rate > 0 ? static_cast<Ticks>(bytes / backlog.copy_rate)
                                            : std::numeric_limits<Ticks>::max();
  const bool awaits_sync =
      known->reported >= due && known->match >= due_after(sync_tolerances_max * tolerance);
  backlog.is_behind = backlog.copy_time > copy_tolerances_max * tolerance && !awaits_sync &&
                      known->match < due_after(hiccup_tolerances_max * tolerance);
  backlog.is_starting = known->match < known->missed && known->next > log.base_index() &&
                        known->returned_at &&
                        core_.now < *known->returned_at + horizon_tolerances * tolerance;
  return backlog;
}

bool Replicator::keeps_up(NodeId member) const {
  const Progress* known = progress(member);
  return known != nullptr && match(member) >= known->missed && !backlog(member).is_behind;
}

// ---- from members

void Replicator::on_accepted(NodeId from, const Accepted& accepted) {
  Progress& progress = progress_of(from);
  if (accepted.is_full) {
    PeerFacts& facts = core_.peers[from];
    facts.room_in_round = std::max(facts.room_in_round, accepted.has_kept_space ? Room::kept : Room::low);
    facts.room = std::max(facts.room, facts.room_in_round);
  }
  if (accepted.durable_match > progress.match) measure_rate(progress, accepted);
  progress.on_echo(accepted.read);
  if (accepted.snapshot) progress.on_snapshot_held(*accepted.snapshot);
  progress.on_accepted(accepted.durable_match, accepted.match, core_.log.last());
}

// The next acknowledgement covers what the member is syncing now, or else waits for the chunks that are in flight.
void Replicator::measure_rate(Progress& progress, const Accepted& accepted) const {
  const Log& log = core_.log;
  const Index stored = std::min(accepted.durable_match, log.last());
  // The entries that the member had before this leader sent any say nothing about its rate.
  const Index before = progress.match > 0 ? progress.match : progress.next_at_start - 1;
  progress.copy_rate.on_acknowledged(log.estimated_bytes(before, stored), core_.now,
                                     core_.options.lag_tolerance);
  const auto sent_bytes =
      std::min<std::uint64_t>(log.estimated_bytes(stored, log.last()), core_.options.window_bytes / 2);
  progress.copy_rate.expect(std::max(log.estimated_bytes(stored, accepted.match), sent_bytes));
}

void Replicator::on_mismatch(NodeId from, const Mismatch& mismatch) {
  Progress& progress = progress_of(from);
  // Mostly the member sent this before it had what it has reported since. To go back for each such mismatch would
  // send all of that again. But the member may have lost entries (S6), so the leader asks it at the end of the round.
  if (mismatch.last < progress.reported) {
    progress.is_doubtful = true;
    return;
  }
  const Index missing = first_missing(mismatch.last, mismatch.last_ballot, mismatch.decided);
  // Damage may have taken what the member had confirmed, and brought back a longer tail that it had dropped (S6).
  progress.match = std::min(progress.match, missing - 1);
  // The member answers each message behind a lost one with this mismatch. Only the first has the entries sent again.
  if (progress.is_probing_at(missing)) return;
  progress.restart_at(missing);
  send(from, true);
}

void Replicator::on_link_up(NodeId peer) {
  if (!core_.config().has(peer)) return;
  Progress& progress = progress_of(peer);
  progress.rewind();
  ask(peer, progress);
}

// ---- sending

void Replicator::send_entries() {
  for (const auto& [id, member] : core_.config().all()) {
    if (id != core_.options.self) send(id, false);
  }
}

std::uint64_t Replicator::start_read_round() {
  ++read_round_;
  for (const auto& [id, member] : core_.config().all()) {
    if (id != core_.options.self) send_read_round(id);
  }
  return read_round_;
}

// Reads and lease renewals would wait for seconds after a large batch on a slow link, so the round overtakes it (M6).
// It must not overtake a probe or a snapshot, because the echo would then say that the chunk was lost (L4).
void Replicator::send_read_round(NodeId to) {
  const Progress& progress = progress_of(to);
  const bool overtakes =
      state_for_next(progress) == Progress::State::replicate && core_.log.decided() > 0 &&
      core_.log.bytes_between(progress.reported, progress.next - 1) > core_.options.small_transfer_bytes_max;
  if (overtakes) core_.send(to, bare_read_round(core_.promised, core_.log.decided(), read_round_));
  send(to, !overtakes);
}

// Sends what the member's state allows. If that is nothing, `even_if_empty` has the leader send an empty message.
void Replicator::send(NodeId to, bool even_if_empty) {
  Progress& progress = progress_of(to);
  if (progress.match < core_.log.last()) progress.copy_rate.on_lacking(core_.now);
  progress.state = state_for_next(progress);
  if (progress.state == Progress::State::replicate) return fill_window(to, progress, even_if_empty);
  if (!progress.answered_at) return send_chunk(to, progress);
  if (even_if_empty) ask(to, progress);
}

// Returns the state in which the next entry can be sent.
Progress::State Replicator::state_for_next(const Progress& progress) const {
  if (progress.next <= core_.log.base_index()) return Progress::State::snapshot;
  const bool is_old = progress.next <= core_.log.last() && !core_.log.knows_sizes_from(progress.next);
  return is_old ? Progress::State::probe : progress.state;
}

void Replicator::fill_window(NodeId to, Progress& progress, bool even_if_empty) {
  bool sent = false;
  while (progress.next <= core_.log.last() && !window_is_full(progress)) {
    progress.next = send_accept(to, progress, core_.options.chunk_entries_max, core_.log.decided());
    sent = true;
  }
  if (!sent && even_if_empty) send_accept(to, progress, 0, core_.log.decided());
}

bool Replicator::window_is_full(const Progress& progress) const {
  return core_.log.bytes_between(progress.match, progress.next - 1) >= core_.options.window_bytes;
}

void Replicator::send_chunk(NodeId to, Progress& progress) {
  if (progress.state == Progress::State::snapshot)
    return send_snapshot(to, progress, core_.options.snapshot_chunk_bytes);
  const std::size_t entries_max = progress.is_full ? 1 : core_.options.chunk_entries_max;
  progress.on_probe_sent(send_accept(to, progress, entries_max, core_.log.decided()));
}

// Asks the member what it has, with an empty message. If a chunk is under way, the member answers behind that chunk.
// The question does not say what is decided, as the member need not answer to such news (L5).
void Replicator::ask(NodeId to, Progress& progress) {
  progress.state = state_for_next(progress);
  if (progress.state == Progress::State::snapshot) return send_snapshot(to, progress, 0);
  progress.on_probe_sent(send_accept(to, progress, 0, 0));
}

void Replicator::send_snapshot(NodeId to, Progress& progress, std::size_t bytes_max) {
  progress.begin_snapshot(core_.log.base());
  SnapshotChunk chunk = chunk_of(*progress.snapshot, progress.snapshot_held, bytes_max);
  chunk.ballot = core_.promised;
  chunk.decided = core_.log.decided();
  chunk.read = read_round_;
  progress.on_snapshot_sent(chunk.wanted > 0 ? chunk.position + chunk.wanted : 0);
  core_.send(to, std::move(chunk));
}

void Replicator::on_snapshot_gone(Index index) {
  if (index == core_.log.base_index()) return;
  for (auto& [id, progress] : progress_) {
    if (index_of(progress.snapshot) != index) continue;
    progress.on_snapshot_gone();
    send(id, true);
  }
}

// Returns the index behind the last entry that was sent.
Index Replicator::send_accept(NodeId to, Progress& progress, std::size_t entries_max, Index decided) {
  EntryRange entries = core_.log.range(progress.next - 1, {entries_max, core_.options.chunk_bytes_max});
  const Index end = entries.end;
  Accept accept{
      .ballot = core_.promised, .entries = std::move(entries), .decided = decided, .read = read_round_};
  core_.send(to, std::move(accept));
  progress.told_decided = std::max(progress.told_decided, decided);
  return end;
}

void Replicator::on_decided() {
  commits_.note(core_.log.decided(), core_.now, horizon_tolerances * core_.options.lag_tolerance);
  if (!tell_decided_at_) tell_decided_at_ = core_.now + tell_decided_after;
}

void Replicator::on_time() {
  if (tell_decided_at_ && core_.now >= *tell_decided_at_) tell_decided();
}

// A member that owes the leader an answer is told when it has answered, or at the end of the round.
void Replicator::tell_decided() {
  tell_decided_at_.reset();
  for (const auto& [id, member] : core_.config().all()) {
    if (id == core_.options.self) continue;
    const Progress& progress = progress_of(id);
    const bool is_told = progress.told_decided >= core_.log.decided();
    if (progress.state == Progress::State::replicate && !is_told) send(id, true);
  }
}

// ---- heartbeat rounds

void Replicator::end_round() {
  std::erase_if(progress_, [this](const auto& item) { return !core_.config().has(item.first); });
  for (const auto& [id, member] : core_.config().all()) {
    if (id == core_.options.self) continue;
    Progress& progress = progress_of(id);
    if (core_.peer(id).silent_heartbeats.value_or(0) > silent_heartbeats_max) {
      progress.copy_rate = {};
      progress.missed = core_.log.last();
      progress.returned_at.reset();
    } else if (!progress.returned_at && core_.answers(id)) {
      progress.returned_at = core_.now;
    }
    if (progress.match < core_.log.last()) progress.copy_rate.on_lacking(core_.now);
    const bool is_stuck = progress.match == progress.match_at_round && progress.match < core_.log.last();
    progress.match_at_round = progress.match;
    const bool lacks_room = progress.is_full || core_.peer(id).room > Room::kept;
    if ((is_stuck && lacks_room) || progress.is_doubtful) {
      ask_again(id, progress);
    } else if (is_stuck) {
      ask_behind(id, progress);
    } else {
      send(id, true);
    }
  }
}

// A member that made no progress may only be slow, so the leader does not go back. Its question travels behind all that
// was sent, and only the answer to that question can tell that something was lost (L4).
void Replicator::ask_behind(NodeId to, Progress& progress) {
  if (state_for_next(progress) == Progress::State::replicate) {
    send_accept(to, progress, 0, 0);
    return;
  }
  if (!progress.question) progress.question = ++read_round_;
  ask(to, progress);
}

// The member has refused or lost entries that had reached it, so the leader goes back to what is certain.
void Replicator::ask_again(NodeId to, Progress& progress) {
  progress.rewind();
  // A member without room takes no snapshot. It is only asked, and its answer has one sent when it has room again.
  const bool needs_snapshot = progress.next <= core_.log.base_index();
  progress.is_full = core_.peer(to).room > Room::kept && !needs_snapshot;
  if (progress.is_full) {
    send_chunk(to, progress);
  } else {
    ask(to, progress);
  }
}

}  // namespace bellwether::replication
