#include "replication/leader.hpp"

#include <algorithm>
#include <span>
#include <utility>
#include <variant>

#include "base/assert.hpp"
#include "protocol/command.hpp"
#include "protocol/outcome.hpp"
#include "replication/quorum.hpp"

namespace bellwether::replication {
namespace {

constexpr std::uint64_t stuck_rounds_max = 2;  // E14
// A byte of a command adds no more than that to what the store counts: a put of one letter has 9 bytes, and counts 301.
constexpr std::uint64_t growth_by_byte_max = 40;

bool may_grow(std::string_view commands, std::uint32_t count) {
  const auto read = command::read(std::as_bytes(std::span(commands)), count);
  return !read || std::ranges::any_of(*read, command::may_grow);
}

}  // namespace

Leader::Leader(Core& core, const Candidate::Promises& promises)
    : core_(core),
      ballot_(core.promised),
      start_(core.log.last() + 1),
      replicator_(core, promises),
      hand_over_(core, replicator_, start_) {
  core_.become(Role::leader, start_);
  append_entry(Noop{});
  // Whatever this leader appends from here on may use the floor's features (KV17).
  if (core_.options.raises_to_floor) raise_level(state::floor_level);
}

// ---- from members and the disk

void Leader::on_accepted(NodeId from, const Accepted& accepted) {
  // A follower has nothing under this ballot that the leader did not send. If it has, this leader once led under the same
  // ballot and has forgotten that (OC8).
  if (accepted.match > core_.log.last()) return core_.estrange(from, core_.log.last() + 1);
  replicator_.on_accepted(from, accepted);
  confirm_reads();
  try_decide();
  replicator_.send_entries(from);
  hand_over_.tell_target();
}

void Leader::on_durable() {
  try_decide();
  hand_over_.tell_target();
}

// L9. Entries of earlier ballots are decided only together with one of the leader's own.
void Leader::try_decide() {
  std::vector<Index> positions;
  for (const NodeId voter : core_.config().voters()) {
    positions.push_back(voter == core_.options.self ? core_.log.durable() : replicator_.match(voter));
  }
  const Index upto =
      std::min(largest_on_majority(std::move(positions), core_.config().majority()), core_.log.last());
  if (upto <= core_.log.decided() || core_.log.ballot_at(upto) != core_.promised) return;
  const std::size_t first_decided = core_.output.decided.size();
  core_.advance(upto);
  tell_removed(first_decided);
  replicator_.on_decided();
}

void Leader::tell_removed(std::size_t first_decided) {  // X4
  for (std::size_t i = first_decided; i < core_.output.decided.size(); ++i) {
    const auto* removal = std::get_if<RemoveMember>(&core_.output.decided[i].entry->content);
    if (removal != nullptr) core_.send(removal->id, Removed{});
  }
}

// ---- heartbeat rounds

bool Leader::end_round() {
  replicator_.end_round();
  deadlines_.end_round(core_.options.heartbeat, core_.bully.is_quorum_connected());
  if (must_win_back_a_member()) return true;
  hand_over_.end_round();
  hand_over_to(hand_over_.successor_for_disk());
  // Under many commands the members run out of their kept space in turns, and each only for a moment.
  if (core_.has_kept_space() || !waits_for_cleaners()) hand_over_to(hand_over_.successor_for_room());
  hand_over_to(hand_over_.successor_for_priority());
  if (auto change = membership().due_change()) apply(*std::move(change));
  end_what_is_over();
  replicator_.begin_round();
  follow_space();
  return false;
}

void Leader::refuse_late_waiters() {
  const Ticks patience = core_.bully.is_suspended() ? 0 : core_.options.answer_within;
  if (core_.now >= patience) refuse_doubted(core_.now - patience);
  hand_over_.give_up_if_late();
}

// E14. A member that has promised itself to a candidate that is gone accepts nothing from this leader any more. It is
// won back with a higher ballot.
bool Leader::must_win_back_a_member() {
  std::uint64_t above = 0;
  for (const auto& [id, reply] : core_.bully.replies()) {
    if (id == core_.options.self || !core_.config().has(id)) continue;
    if (reply.leader <= core_.promised || reply.happy) {
      stuck_rounds_.erase(id);
    } else if (++stuck_rounds_[id] >= stuck_rounds_max) {
      above = std::max(above, reply.leader.round);
    }
  }
  const bool leads = core_.bully.is_happy() && core_.bully.owns_leader() && !core_.bully.is_suspended();
  if (above == 0 || !leads || is_handing_over()) return false;
  core_.bully.on_seen_round(above);
  return true;
}

// ---- reads

void Leader::start_reads() {
  if (!reads_.wants_round() || core_.log.decided() < start_) return;
  reads_.start(replicator_.start_read_round(), core_.log.decided());
  confirm_reads();
}

void Leader::confirm_reads() {
  if (!reads_.has_rounds()) return;
  std::vector<std::uint64_t> echoed;
  for (const NodeId voter : core_.config().voters()) {
    const Progress* known = replicator_.progress(voter);
    echoed.push_back(voter == core_.options.self ? replicator_.read_round()
                     : known != nullptr          ? known->read
                                                 : 0);
  }
  const std::uint64_t confirmed = largest_on_majority(std::move(echoed), core_.config().majority());
  while (const auto round = reads_.take_confirmed(confirmed)) {
    for (const Reader& reader : round->readers) {
      if (const auto* remote = std::get_if<RemoteReader>(&reader)) {
        core_.send(remote->id, ReadIndexReply{.request = remote->request, .index = round->index});
      } else {
        core_.answer(std::get<RequestId>(reader), ReadDone{.index = round->index});
      }
    }
    for (const DoubtfulAppend& append : round->appends) answer_doubtful(append);
    questions_.add(round->questions);
  }
}

// ---- appending

void Leader::append_entry(EntryContent content) {
  BELLWETHER_ASSERT(!std::holds_alternative<ResetCluster>(content));  // F1: of a stopped node alone
  seal();
  core_.log.append(make_entry(core_.log.last() + 1, core_.promised, core_.wall_ms, std::move(content)));
  replicator_.send_entries();
  try_decide();
}

void Leader::seal() {
  if (!has_open_batch()) return;
  if (!batch_.is_empty())
    core_.log.append_batch(batch_.take(core_.log.last() + 1, core_.promised, core_.wall_ms));
  if (!commands_.is_empty()) append_commands();
  replicator_.send_entries();
}

// P3, against the tail state, which the groups of the open batch are part of.
void Leader::append(RequestId request, const Group& group, Bytes messages, const AppendTerms& terms) {
  if (batch_.bytes_with(group.bytes) > core_.options.batch_bytes_max) seal();
  if (group.key != no_key) {
    if (answer_known_key(request, group.key, group.checksum)) return;
    // An append that is retried while the cluster is being secured would otherwise be stored twice.
    const bool may_be_older = core_.options.serves_strangers && terms.former_key != no_key;
    if (may_be_older && answer_known_key(request, terms.former_key, group.checksum)) return;
    if (batch_.bytes_with(group.bytes + sizeof(group.checksum)) > core_.options.batch_bytes_max) seal();
  }
  if (group.producer != no_producer) {
    const state::Producers& producers = core_.log.tail_state().producers();
    const bool is_known = may_use(producers, group.producer, terms.client);
    const Sequence last = is_known ? producers.last_sequence(group.producer) : 0;
    if (is_known && group.sequence <= last) return answer_repeated(request, group, core_.now);
    if (!has_room_for_messages()) return core_.refuse(request, ErrorCode::disk_full);
    if (!is_known || group.sequence > last + 1) {
      // The batches after a refused one get the same error, as on a full disk.
      if (!refuse_for_share(request, group, terms)) doubt(request, group, terms.client);
      return;
    }
  }
  if (!has_room_for_messages()) {
    if (!take_room_for_letters(terms, group.bytes)) return core_.refuse(request, ErrorCode::disk_full);
  } else if (refuse_for_share(request, group, terms)) {
    return;
  }
  // LO5. Commands run behind the open batch, so nothing comes between this and the place of the messages.
  if (terms.lock) {
    const state::Store* tail = core_.tail_store();
    if (tail == nullptr || !is_held_in(*tail, *terms.lock)) {
      const SessionQuestion question{request, DoubtfulLock{*terms.lock, core_.now, tail == nullptr}};
      return reads_.ask(question);
    }
  }
  const Index index = core_.log.last() + 1;
  const Offset offset = core_.log.open_tail().place_group(group);
  const state::Partition& partition = *core_.log.tail_state().logs().find(group.part);
  const std::uint32_t part = partition.number;
  shares_.on_appended(partition.topic_id, group.bytes);
  batch_.add(group, std::move(messages));
  core_.waiters.add(
      index, core_.promised, request,
      AppendDone{.index = index, .offset = offset, .count = group.count, .part = part}, core_.now,
      {.producer = group.producer, .sequence = group.sequence, .key = group.key, .digest = group.checksum});
}

// ---- the store

void Leader::run(RequestId request, const CommandGroup& group, const Bytes& commands) {
  const auto cause = command::compaction_in(commands.span());
  if (cause && *cause != command::Compact::Cause::client)
    return core_.refuse(request, ErrorCode::refused, "only the leader gives a compaction a cause");
  if (answer_repeated(request, group, commands.text())) return;
  if (core_.log.commands().decided_bytes() + postponed_.bytes() >= core_.options.waiting_commands_bytes_max)
    return core_.refuse(request, ErrorCode::busy);
  const bool must_wait = questions_.hold_commands() || are_ends_due_ || !postponed_.is_empty();
  if (must_wait || !take_commands(request, group, commands))
    postponed_.add({request, group, commands, core_.now});
}

// Returns false, and does nothing, if the group has to wait: for the cleaners, or for the store at the end of the log.
bool Leader::take_commands(RequestId request, const CommandGroup& group, const Bytes& commands) {
  follow_space();
  const bool needs_reserve = !has_kept_space();
  if (needs_reserve && (group.bytes > ReserveShare::group_bytes_max || !may_use_reserve(group.bytes))) {
    if (waits_for_cleaners()) return false;
    return core_.refuse(request, ErrorCode::disk_full), true;
  }
  const std::uint64_t limit = core_.options.store_bytes_max;
  const auto has_room = has_room_in_store(group, commands.text(), limit);
  if (!has_room) return false;
  if (!*has_room) return core_.refuse(request, ErrorCode::store_full), true;
  const bool is_full = commands_.bytes_with(group.bytes) > core_.options.batch_bytes_max ||
                       commands_.count() >= core_.options.entry_commands_max;
  if (is_full || commands_.has_long_group() || OpenCommands::is_long(commands)) seal();
  commands_.add(request, group, commands);
  if (needs_reserve) reserve_.use(group.bytes);
  return true;
}

void Leader::do_postponed() {
  continue_removal();
  questions_.answer();
  if (are_ends_due_) append_due_ends();
  if (postponed_.is_empty() || questions_.hold_commands() || are_ends_due_) return;
  taken_since_ = postponed_.first().since;
  for (; !postponed_.is_empty(); postponed_.drop_first()) {
    const auto& [request, group, commands, since] = postponed_.first();
    if (core_.bully.is_suspended() || is_handing_over()) {
      core_.refuse(request, ErrorCode::retry);
    } else if (!answer_repeated(request, group, commands.text()) &&
               !take_commands(request, group, commands)) {
      break;
    }
  }
  // The runtime has looked for an open batch already in this step.
  if (!commands_.is_empty()) seal();
  taken_since_.reset();
}

// Only where the room might be short it is worth while to run what is undecided to see what it takes.
std::optional<bool> Leader::has_room_in_store(const CommandGroup& group, std::string_view commands,
                                              std::uint64_t limit) {
  if (core_.store().has_run(group)) return true;
  const std::uint64_t open = commands_.bytes() + group.bytes;
  const std::uint64_t most = growth_by_byte_max * (core_.log.commands().bytes() + open);
  if (core_.store().bytes() + most <= limit) return true;
  const state::Store* tail = core_.tail_store();
  if ((tail != nullptr && tail->bytes() + open <= limit) || !may_grow(commands, group.count)) return true;
  return tail == nullptr ? std::nullopt : std::optional(false);
}

// A group that is in the log gets its answer again, whatever there is room for now: the log does not grow by it (S5). An answer that
// is much work is the exception while there is room: the group is appended again, and the store recalls it in a large run (CA13).
bool Leader::answer_repeated(RequestId request, const CommandGroup& group, std::string_view commands) {
  const state::Store& store = core_.store();
  const auto bytes = std::as_bytes(std::span(commands));
  const bool has_run = store.has_run(group);
  if (has_run && (!has_kept_space() || store.is_past_within(core_.options.small_entry, group, bytes))) {
    const auto outcomes = store.past_of(group, bytes);
    core_.answer(request, RunDone{.count = group.count, .outcomes = Bytes::of(write_outcomes(outcomes))});
    return true;
  }
  const auto place = core_.log.commands().find(group);
  if (place) await_commands(request, group.count, *place);
  return place.has_value();
}

void Leader::await_commands(RequestId request, std::uint32_t count, const CommandQueue::Place& place) {
  core_.waiters.add(place.index, place.ballot, request, RunDone{.count = count, .outcomes = {}},
                    taken_since_.value_or(core_.now), {.commands = static_cast<std::uint32_t>(place.group)});
}

// While strangers are served, too, a program that has just got its token goes on with the producer that it had before.
bool Leader::may_use(const state::Producers& producers, ProducerId producer, const ClientName& client) const {
  const bool may_be_nobodys = client && core_.options.serves_strangers;
  return producers.knows(producer, client) || (may_be_nobodys && producers.knows(producer, ClientName("")));
}

// SE3: not before an own entry is decided.
bool Leader::may_end_sessions() const {
  return !core_.bully.is_suspended() && !is_handing_over() && !is_lease_clock_stopped_ &&
         core_.log.decided() >= start_;
}

// While renewals wait for a large command, others wait behind them at the members, so that time does not count (SE2).
void Leader::on_time() {
  deadlines_.advance(core_.now, core_.options.heartbeat, may_end_sessions() && !questions_.do_wait());
  if (deadlines_.is_behind()) deadlines_.follow(core_.store());
  replicator_.on_time();
}

void Leader::end_what_is_over() {
  if (!may_end_sessions()) return;
  expire_transactions();
  if (!deadlines_.has_due()) return deadlines_.follow(core_.store());
  append_due_ends();
}

void Leader::append_due_ends() {
  are_ends_due_ = may_end_sessions();
  if (!are_ends_due_ || questions_.do_wait()) return;
  // Commands that are not decided, or wait, may end a lease whose time is over and open another one with the same id.
  if (!commands_.is_empty()) seal();
  const state::Store* store = core_.tail_store();
  if (store == nullptr) return;
  deadlines_.follow(*store);
  if (deadlines_.is_behind()) return;
  are_ends_due_ = false;
  const auto due = deadlines_.take_due(*store, reads_.renewing());
  for (const std::string& command : due) commands_.add(command);
  // The ends are in the log at once. A renewal that is confirmed while they wait would find the session alive.
  if (!due.empty()) seal();
}

// A new leader's store may still lack acknowledged writes (RT26).
void Leader::purge_history(RequestId request) {
  if (core_.log.ran() < start_) return core_.refuse(request, ErrorCode::retry);
  append_own(command::Compact{core_.store().revision(), command::Compact::Cause::purge});
  give_verdict(request, {AdminDone{}, core_.log.last()}, core_.now);
}

// A noop would count as a new leader.
void Leader::append_probe() { append_own(command::Transaction()); }

void Leader::append_own(const command::Command& command) {
  std::string bytes;
  command::write(bytes, command);
  seal();
  commands_.add(bytes);
  seal();
}

// The history is compacted along the way, so that it costs no entry of its own, except behind a long group.
void Leader::append_commands() {
  state::HistoryLimits limits = core_.options.history;
  // The history is in every checkpoint, and several of these have to fit into the kept space.
  if (!has_room_for_messages()) limits.room_bytes = std::min(limits.room_bytes, limits.bytes_max);
  if (const auto upto = compactions_.take_due(core_.store(), limits, core_.now)) {
    if (commands_.has_long_group()) append_open_commands();
    std::string compaction;
    command::write(compaction, command::Compact{*upto, command::Compact::Cause::limit});
    commands_.add(compaction);
  }
  append_open_commands();
}

void Leader::append_open_commands() {
  const Index index = core_.log.last() + 1;
  const auto requests = commands_.take_requests();
  const EntryPtr entry = commands_.take(index, core_.promised, core_.wall_ms);
  core_.log.append(entry);
  const auto& groups = std::get<Commands>(entry->content).groups;
  for (std::size_t i = 0; i < requests.size(); ++i) {
    if (requests[i]) await_commands(*requests[i], groups[i].count, {index, core_.promised, i});
  }
}

// That a producer is unknown, or that groups before this one are missing, is final for the client: a leader that was
// deposed without knowing must not say so.
void Leader::doubt(RequestId request, const Group& group, const ClientName& client) {
  if (reads_.doubtful() >= doubtful_appends_max) return core_.refuse(request, ErrorCode::busy);
  reads_.doubt({request, group.producer, group.sequence, group.count, core_.now, client});
}

void Leader::answer_repeated(RequestId request, const Group& group, Ticks since) {
  const state::PlacedGroup* placed = core_.log.tail_state().producers().find(group.producer, group.sequence);
  if (placed == nullptr) return answer_forgotten(request, group);
  answer_placed(request, {placed->index, placed->offset, placed->count, placed->part},
                {.producer = group.producer, .sequence = group.sequence}, since);
}

void Leader::answer_placed(RequestId request, const AppendDone& done, const WaitedGroup& group, Ticks since) {
  if (done.index <= core_.log.decided()) return core_.answer(request, done);
  const bool is_open = done.index > core_.log.last();
  core_.waiters.add(done.index, is_open ? core_.promised : core_.log.ballot_at(done.index), request, done,
                    since, group);
}

// Returns false if the key is not known.
bool Leader::answer_known_key(RequestId request, const AppendKey& key, std::uint32_t digest) {
  const state::PlacedKey* placed = core_.log.tail_state().keys().find(key);
  if (placed == nullptr) return false;
  const AppendDone done{placed->index, placed->offset, placed->count, placed->part};
  if (placed->may_be(digest)) {
    answer_placed(request, done, {.key = key, .digest = digest}, core_.now);
    return true;
  }
  // The refusal is final, so it waits until the original can no longer be undone.
  if (done.index > core_.log.last()) seal();
  Refused refused;
  refused.code = ErrorCode::refused;
  refused.original = Refused::Original{*done.offset, done.part};
  give_verdict(request, {std::move(refused), done.index}, core_.now);
  return true;
}

// Its place is forgotten, so it is at least 1,024 groups old; but if the producer has so many in flight, it may be
// undecided all the same.
void Leader::answer_forgotten(RequestId request, const Group& group) {
  const state::Producers& decided = core_.log.decided_state().producers();
  const bool is_decided =
      decided.knows(group.producer) && group.sequence <= decided.last_sequence(group.producer);
  if (!is_decided) return core_.refuse(request, ErrorCode::unknown);
  core_.answer(request, AppendDone{.index = 0, .offset = std::nullopt, .count = group.count});
}

// A majority has confirmed this leader since: what its log says now, counts.
void Leader::answer_doubtful(const DoubtfulAppend& append) {
  if (append.verdict) return give_verdict(append.request, *append.verdict, append.since);
  const state::Producers& producers = core_.log.tail_state().producers();
  if (!may_use(producers, append.producer, append.client)) {
    const bool is_known = may_use(core_.log.decided_state().producers(), append.producer, append.client);
    // An undecided entry that has pushed it out of the table may still be undone.
    return core_.refuse(append.request, is_known ? ErrorCode::retry : ErrorCode::unknown_producer);
  }
  const Sequence last = producers.last_sequence(append.producer);
  if (append.sequence <= last) {
    const Group group{
        .producer = append.producer, .sequence = append.sequence, .count = append.count, .bytes = 0};
    return answer_repeated(append.request, group, append.since);
  }
  if (append.sequence == last + 1) return core_.refuse(append.request, ErrorCode::retry);
  Refused gap;
  gap.code = may_have_lost_groups_of(append.producer) ? ErrorCode::unknown_producer : ErrorCode::sequence_gap;
  gap.expected = last + 1;
  core_.answer(append.request, std::move(gap));
}

// P10. A reset is a change of the members, too, so nothing was stored under this producer since the cluster was recovered.
bool Leader::may_have_lost_groups_of(ProducerId producer) const {
  const state::Tables& tail = core_.log.tail_state();
  const bool is_of_former_cluster = number(producer) < tail.first_producer_id();
  return is_of_former_cluster && tail.producers().last_activity(producer) < tail.members().changed_at();
}

void Leader::refuse_doubted(Ticks since_before) {
  for (const DoubtfulAppend& append : reads_.take_doubted(since_before)) {
    core_.refuse(append.request, ErrorCode::retry);
  }
  for (const RequestId request : reads_.take_doubted_locks(since_before))
    core_.refuse(request, ErrorCode::retry);
  questions_.refuse_doubted(since_before);
  for (; !postponed_.is_empty() && postponed_.first().since < since_before; postponed_.drop_first())
    core_.refuse(postponed_.first().request, ErrorCode::retry);
}

void Leader::register_producer(RequestId request, std::string owner) {
  if (!has_kept_space()) return core_.refuse(request, ErrorCode::disk_full);
  seal();
  const Index index = core_.log.last() + 1;
  const ProducerId producer = core_.log.tail_state().id_at(index);
  core_.waiters.add(index, core_.promised, request, RegisterDone{.producer = producer}, core_.now);
  append_entry(RegisterProducer{std::move(owner)});
}

// ---- the end

void Leader::forget(RequestId request) {
  reads_.forget(request);
  hand_over_.forget(request);
  if (removal_ && removal_->request == request) removal_.reset();
}

void Leader::refuse_waiting() {
  refuse_doubted(core_.now + 1);
  refuse_removal();
}

std::vector<Reader> Leader::step_down() {
  for (const auto& request : commands_.take_requests()) {
    if (request) core_.refuse(*request, ErrorCode::retry);  // its commands have not run
  }
  for (const SessionQuestion& question : reads_.take_questions())
    core_.refuse(question.request, ErrorCode::retry);
  questions_.refuse_all();
  if (!batch_.is_empty()) {
    batch_.discard();
    core_.answer_all(core_.waiters.refuse_at(core_.log.last() + 1, ballot_, ErrorCode::retry));
    core_.log.discard_open_batch();
  }
  hand_over_.step_down();
  refuse_waiting();
  return reads_.take_readers();
}

}  // namespace bellwether::replication
