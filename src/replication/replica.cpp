#include "replication/replica.hpp"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "replication/replica_impl.hpp"

namespace bellwether::replication {

Replica::Replica(Options options, const StableState& stable, Ticks now)
    : impl_(std::make_unique<Impl>(std::move(options), stable, now)) {}
Replica::~Replica() = default;

void Replica::tick(Ticks now, std::uint64_t wall_ms) {
  impl_->core.now = now;
  impl_->core.time.on_time(now, wall_ms);
  impl_->core.wall_ms = impl_->core.time.stamp_ms();
  impl_->core.bully.on_time(now);
  if (impl_->leader) impl_->leader->on_time();
  impl_->core.commands_run = {};
  impl_->core.run_commands(decided());
  if (now < impl_->deadline) return;
  if (!impl_->takes_part()) {
    impl_->deadline = now + impl_->core.options.heartbeat;  // else its runtime would be woken for ever
  } else if (impl_->doubt) {
    impl_->deadline = now + impl_->core.options.heartbeat;
    impl_->core.follow_disk();
    impl_->end_doubt(impl_->doubt->ask());
  } else if (!impl_->puts_off_end()) {
    impl_->end_heartbeat();
  }
}

void Replica::on_message(NodeId from, Message message) {
  if (!impl_->takes_part()) return;
  if (impl_->doubt) return impl_->hear_in_doubt(from, message);
  const auto& strangers = impl_->core.histories.strangers();
  if (!strangers.empty() && strangers.contains(from)) return impl_->hear_stranger(from, message);
  const bool from_removed =
      from != impl_->core.options.self && impl_->core.log.decided_state().members().knows_removed(from);
  if (from_removed && !std::holds_alternative<Removed>(message))
    return impl_->core.send(from, Removed{});  // X1
  std::visit([&](auto& one) { impl_->on(from, one); }, message);
  if (!strangers.empty()) impl_->stop_if_majority_differs();
}

void Replica::on_receiving(NodeId from) { impl_->core.peers[from].is_sending = true; }

void Replica::on_link_up(NodeId peer) {
  Impl& impl = *impl_;
  impl.core.bully.on_link_up(peer);
  if (!impl.takes_part()) return;
  if (impl.doubt) return impl.doubt->on_link_up(peer);
  if (!impl.core.bully.has_answered(peer)) {  // E11
    HeartbeatRequest request = impl.core.bully.ask_again(peer);
    request.sure = impl.core.log.sure();
    impl.core.send(peer, std::move(request));
  }
  if (impl.leader) impl.leader->on_link_up(peer);
}

void Replica::on_level(NodeId peer, std::uint32_t level) { impl_->core.levels.on_announced(peer, level); }

void Replica::on_remembered_levels(const std::vector<MemberLevel>& levels) {
  Core& core = impl_->core;
  for (const MemberLevel& member : levels) {
    if (member.id != core.options.self) core.levels.on_remembered(member);
  }
  core.levels.forget_removed(core.log.decided_state().members());
}

std::vector<MemberLevel> Replica::levels() const { return impl_->core.levels.all(); }

std::optional<std::uint32_t> Replica::level_of(NodeId peer) const { return impl_->core.levels.of(peer); }

void Replica::on_link_down(NodeId peer) {
  Impl& impl = *impl_;
  const bool has_lost_leader = impl.core.bully.on_link_down(peer, impl.is_following_voter());
  if (has_lost_leader && impl.takes_part() && !impl.doubt) {  // E8
    impl.begin_urgent_round(impl.core.bully.leader());
  }
}

void Replica::on_link_stuck(NodeId peer, bool is_stuck) { impl_->core.peers[peer].is_link_stuck = is_stuck; }

void Replica::on_stopped(NodeId peer) { impl_->core.peers[peer].stability.excuse_outage(); }

void Replica::on_damaged(Index first, Index last) {
  if (impl_->takes_part() && !impl_->doubt) impl_->repair.on_damaged(first, last);
}

void Replica::on_durable(RecordNumber upto) {
  Impl& impl = *impl_;
  impl.core.journal.on_durable(upto);
  impl.core.log.on_durable();
  if (impl.core.log.become_whole())
    impl.core.notice("the entries that this node had lost are back: it votes again");
  if (!impl.takes_part() || impl.doubt) return;
  impl.release_promises();
  if (impl.leader) {
    impl.leader->on_durable();
  } else if (impl.candidate) {
    impl.act_on(impl.candidate->on_durable());
  } else {
    impl.follower.on_durable();
  }
}

void Replica::on_room(Room room) { impl_->core.room = room; }

void Replica::on_scarce_space(NodeId member, bool is_scarce) {
  impl_->core.peers[member].has_scarce_space = is_scarce;
}

void Replica::on_survey(DiskSurvey survey) {
  impl_->core.disk.appended_at_survey = appended_bytes_at(survey, impl_->core.log);
  impl_->core.disk.survey = std::move(survey);
  if (impl_->leader) impl_->leader->recount_shares();
}

void Replica::on_capacity(std::optional<std::uint64_t> message_bytes_max) {
  impl_->core.disk.message_bytes_max = message_bytes_max;
  if (impl_->leader) impl_->leader->recount_shares();
}

void Replica::compact(const SnapshotPtr& base) {
  if (base->index > this->base()) impl_->core.log.compact(base);
}

// A leader has all that is decided (C6).
void Replica::on_decoded(Result<SnapshotAssembly::Whole> snapshot) {
  Impl& impl = *impl_;
  if (snapshot && impl.archive_wait.has_to_wait(impl.core.decoding->of))
    return impl.archive_wait.hold(*std::move(snapshot));
  const Core::Decoding decoded = *std::exchange(impl.core.decoding, std::nullopt);
  if (!impl.takes_part() || impl.doubt || impl.leader) return;
  if (impl.candidate) return impl.act_on(impl.candidate->on_decoded(decoded, std::move(snapshot)));
  impl.follower.on_decoded(decoded, std::move(snapshot));
}

void Replica::on_archived(Index end) { impl_->archive_wait.on_progress(end); }

void Replica::append_probe() {
  if (!impl_->refusal() && impl_->leader->has_kept_space()) impl_->leader->append_probe();
}

void Replica::on_ran(OffloadedCommands& run) {
  Core& core = impl_->core;
  if (const auto outcomes = core.log.commands().end_large_run(run)) core.on_ran(*outcomes);
  core.run_commands(decided());
}

void Replica::keep_store() { impl_->core.keeps_store_at = decided(); }

void Replica::on_snapshot_gone(Index index) {
  if (impl_->leader) impl_->leader->on_snapshot_gone(index);
}

void Replica::append(RequestId request, const Group& group, Bytes messages, const AppendTerms& terms) {
  if (!impl_->may_serve(request)) return;
  if (terms.to != nullptr || group.is_record_batch)
    return impl_->leader->append_to(request, group, std::move(messages), terms);
  impl_->leader->append(request, group, std::move(messages), terms);
}

void Replica::change_log(RequestId request, const ChangeLogRequest& change) {
  if (impl_->may_serve(request)) impl_->leader->change_log(request, change);
}

void Replica::copy(RequestId request, std::vector<PassEntry> entries) {
  if (impl_->may_serve(request)) impl_->leader->copy(request, std::move(entries));
}

void Replica::fire(RequestId request, Firing firing) {
  if (impl_->may_serve(request)) impl_->leader->fire(request, std::move(firing));
}

void Replica::purge_history(RequestId request) {
  if (impl_->may_serve(request)) impl_->leader->purge_history(request);
}

void Replica::transact(RequestId request, const txn::Request& call) {
  if (impl_->may_serve(request)) impl_->leader->transact(request, call);
}

void Replica::run(RequestId request, const CommandGroup& group, const Bytes& commands) {
  if (impl_->may_serve(request)) impl_->leader->run(request, group, commands);
}

void Replica::renew(RequestId request, std::vector<SessionId> sessions, bool only_asks) {
  if (impl_->may_serve(request)) impl_->leader->renew(request, std::move(sessions), only_asks);
}

void Replica::register_producer(RequestId request, std::string owner) {
  if (impl_->may_serve(request)) impl_->leader->register_producer(request, std::move(owner));
}

void Replica::read(RequestId request) {
  if (impl_->removed) return impl_->core.refuse(request, ErrorCode::removed);
  if (impl_->leaving) return impl_->core.refuse(request, ErrorCode::leaving);
  if (impl_->doubt || impl_->is_of_another_history) return impl_->core.refuse(request, ErrorCode::no_leader);
  if (impl_->leader) {
    impl_->leader->read(request);
  } else {
    impl_->reads.ask(request);
  }
}

void Replica::join(RequestId request, const Join& join) {
  if (impl_->may_serve(request)) impl_->leader->join(request, join);
}

// G6: an explicit removal works while suspended, and while the leader is leaving: the others may be, too.
void Replica::remove(RequestId request, NodeId member) {
  const bool may = impl_->leader && !impl_->leader->is_handing_over();
  if (may || impl_->may_serve(request)) impl_->leader->remove(request, member);
}

void Replica::move_leader(RequestId request, NodeId member) {
  if (impl_->may_serve(request)) impl_->leader->move_leader(request, member);
}

void Replica::update_member(NodeId member, const std::string& address, std::uint32_t priority) {
  if (!impl_->refusal()) impl_->leader->update_member(member, address, priority);
}

void Replica::resign() {
  if (impl_->leader) impl_->leader->resign();
}

void Replica::forget(RequestId request) {
  impl_->reads.forget(request);
  if (impl_->leader) impl_->leader->forget(request);
}

void Replica::stop_lease_clock() {
  if (impl_->leader) impl_->leader->stop_lease_clock();
}

// Requests that wait outside of the log would otherwise be taken later, when this node no longer serves (P8).
// A pending removal stays, because a leader that is leaving still removes members.
void Replica::stop_serving() {
  impl_->leaving = true;
  if (impl_->leader) impl_->leader->refuse_doubted(impl_->core.now + 1);
}

void Replica::give_up() {
  impl_->core.answer_all(impl_->core.waiters.refuse_all(ErrorCode::unknown));
  if (impl_->leader) impl_->leader->refuse_waiting();
}

void Replica::seal() {
  if (impl_->leader) impl_->leader->seal();
}

bool Replica::has_open_batch() const { return impl_->leader && impl_->leader->has_open_batch(); }
std::size_t Replica::open_batch_bytes() const {
  return impl_->leader ? impl_->leader->open_batch_bytes() : 0;
}
std::size_t Replica::undecided_entries() const { return impl_->core.log.last() - impl_->core.log.decided(); }

std::uint64_t Replica::unwritten_bytes() const {
  return impl_->core.journal.entry_bytes() + (has_open_batch() ? open_batch_bytes() : 0);
}

std::uint64_t Replica::undecided_bytes() const {
  const Log& log = impl_->core.log;
  return log.bytes_between(log.decided(), log.last()) + (has_open_batch() ? open_batch_bytes() : 0);
}

std::uint64_t Replica::estimated_bytes(Index after, Index upto) const {
  return impl_->core.log.estimated_bytes(after, upto);
}

Output Replica::take_output() {
  if (auto snapshot = impl_->archive_wait.release()) on_decoded(*std::move(snapshot));
  if (impl_->leader) {
    impl_->leader->do_postponed();
    impl_->leader->start_reads();
  }
  impl_->reads.on_decided();
  impl_->core.output.records = impl_->core.journal.take_records();
  if (!strangers().empty()) impl_->withhold_from_strangers();
  return std::exchange(impl_->core.output, {});
}

Ticks Replica::deadline() const {
  const Core& core = impl_->core;
  const bool has_commands_to_run = core.log.commands().next() && !core.log.commands().waits_for_large_run();
  const bool has_timers_to_set = impl_->leader && impl_->leader->has_timers_to_set();
  if (has_commands_to_run || has_timers_to_set) return std::min(impl_->deadline, core.now + 1);
  const auto leaders = impl_->leader ? impl_->leader->deadline() : std::nullopt;
  return std::min(impl_->deadline, leaders.value_or(impl_->deadline));
}
Role Replica::role() const { return impl_->core.role; }
bool Replica::is_whole() const { return impl_->core.log.is_whole(); }
std::size_t Replica::damaged_ranges() const { return impl_->repair.ranges(); }
bool Replica::is_in_doubt() const { return impl_->doubt.has_value(); }
std::vector<NodeId> Replica::doubt_waits_for() const {
  return impl_->doubt ? impl_->doubt->waits_for() : std::vector<NodeId>{};
}
bool Replica::is_left_behind() const { return impl_->doubt && impl_->doubt->is_left_behind(); }
bool Replica::is_of_another_history() const { return impl_->is_of_another_history; }
const std::map<NodeId, Index>& Replica::strangers() const { return impl_->core.histories.strangers(); }
bool Replica::is_removed() const { return impl_->removed; }
bool Replica::disk_stalled() const { return impl_->core.disk_stalled(); }

Room Replica::room() const { return impl_->core.room; }
bool Replica::lacks_room_for_messages() const {
  return impl_->leader && !impl_->leader->has_room_for_messages();
}
bool Replica::refuses_share_of(TopicId topic) const {
  return impl_->leader && impl_->leader->shares().is_refused(topic);
}
std::vector<UsedUpShare> Replica::used_up_shares() const {
  return impl_->leader ? impl_->leader->shares().used_up() : std::vector<UsedUpShare>();
}
bool Replica::has_commands(const CommandGroup& group) const {
  return store().has_run(group) || impl_->core.log.commands().find(group).has_value();
}
bool Replica::lacks_kept_space() const { return impl_->leader && !impl_->leader->has_kept_space(); }
bool Replica::is_suspended() const { return impl_->leader && impl_->core.bully.is_suspended(); }
bool Replica::is_handing_over() const { return impl_->leader && impl_->leader->is_handing_over(); }
bool Replica::is_established() const { return impl_->leader && !impl_->refusal(); }
Ballot Replica::promised() const { return impl_->core.promised; }
Ballot Replica::leader_ballot() const { return impl_->core.bully.leader(); }
std::optional<NodeId> Replica::leader() const { return impl_->known_leader(); }
Index Replica::decided() const { return impl_->core.log.decided(); }
Index Replica::ran() const { return impl_->core.log.ran(); }
Index Replica::durable() const { return impl_->core.log.durable(); }
Index Replica::last() const { return impl_->core.log.last(); }
Index Replica::base() const { return impl_->core.log.base_index(); }
Ballot Replica::ballot_at(Index index) const { return impl_->core.log.ballot_at(index); }
const BallotRuns& Replica::ballots() const { return impl_->core.log.ballots(); }
const state::Tables& Replica::decided_state() const { return impl_->core.log.decided_state(); }
const state::Store& Replica::store() const { return impl_->core.store(); }
std::uint64_t Replica::store_bytes_max() const { return impl_->core.options.store_bytes_max; }
const TopicDefaults& Replica::topic_defaults() const { return impl_->core.options.new_topics; }
const state::Tables& Replica::tail_state() const { return impl_->core.log.tail_state(); }

const SnapshotPtr& Replica::base_snapshot() const { return impl_->core.log.base(); }
bool Replica::keeps_archive() const { return impl_->core.keeps_archive(); }
std::uint64_t Replica::stamp_ms() const { return impl_->core.wall_ms; }
std::uint64_t Replica::agreed_ms() const { return impl_->core.time.agreed_ms(); }
std::uint64_t Replica::reached_ms() const { return impl_->core.reached_ms(); }

std::pair<Index, NodeId> Replica::awaited_archive() const {
  if (!impl_->archive_wait.is_waiting()) return {0, nobody};
  return {impl_->core.decoding->of.index, impl_->core.decoding->from};
}

std::vector<NodeId> Replica::answering_peers() const {
  std::vector<NodeId> peers;
  for (const NodeId id : impl_->core.heartbeat_targets()) {
    if (impl_->core.answers(id)) peers.push_back(id);
  }
  return peers;
}

PeerView Replica::peer(NodeId id) const {
  const PeerFacts& facts = impl_->core.peer(id);
  PeerView view{
      .answered = impl_->core.answered_last_round(id),
      .silent_rounds = facts.silent_heartbeats.value_or(0),
      .lag = std::nullopt,
      .has_room = id == impl_->core.options.self ? impl_->core.has_room() : facts.room == Room::enough};
  if (const auto* trips = impl_->core.bully.round().round_trips(id); trips != nullptr && view.answered) {
    view.round_trip = trips->usual();
    view.is_too_far = trips->usual() >= election::round_heartbeats_max * impl_->core.options.heartbeat;
  }
  const Progress* progress = impl_->leader ? impl_->leader->progress(id) : nullptr;
  if (progress != nullptr) view.lag = last() - std::min(progress->match, last());
  return view;
}

Backlog Replica::backlog_of(NodeId id) const {
  return impl_->leader ? impl_->leader->backlog(id) : Backlog();
}

std::uint64_t Replica::recent_failures_of(NodeId id) const {
  return impl_->core.peer(id).stability.recent_failures();
}

std::vector<NodeId> Replica::answering_voters() const { return impl_->core.answering_voters(); }

}  // namespace bellwether::replication
