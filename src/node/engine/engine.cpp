#include "node/engine/engine.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "base/assert.hpp"
#include "base/wall_clock.hpp"
#include "node/report/refusals.hpp"
#include "records/unpacked.hpp"
#include "state/state_encoding.hpp"
#include "state/store_encoding.hpp"
#include "storage/archive/manifest.hpp"

namespace bellwether::node {
namespace {

// An entry is closed at once while the pipeline has room: one entry on its way to the disks and one behind it
// keep both disk and network busy. Beyond that requests collect, and share one write and one sync.
constexpr std::size_t entries_under_way_max = 2;
constexpr std::size_t batch_bytes_worth_sealing = 1024 * 1024;
// Two entries do not fill a long link, and a request that waited for one of them would take two round trips.
constexpr replication::Ticks far_from_round_trip_ms = 20;
constexpr replication::Ticks far_seals_every_ms = 5;

// Many small commands in one request are still small.
bool has_large_commands(const RunRequest& request) {
  return request.commands.size() > request.count * AppendQueue::small_bytes_max;
}

// A large batch counts as new timers, since the I/O thread has no time to look into it.
bool only_cancels_timers(const AppendRequest& request) {
  if (!request.is_record_batch || target_of_timers(request.to.log).empty()) return false;
  const auto header = records::read_header(request.messages.span());
  records::TimerCheck timers{.expects_timers = true};
  return header && records::cost_to_unpack(request.messages.span()).is_within(Workers::small) &&
         records::check_messages(request.messages.span(), *header, nullptr, nullptr, &timers) &&
         timers.only_cancels;
}

std::optional<std::uint64_t> message_bytes_max_of(const storage::LogStore& store) {
  return store.space().transform(&storage::DiskSpace::message_bytes_max);
}

replication::DiskSurvey survey_of(const storage::DiskReport& report, const state::Topics& topics) {
  replication::DiskSurvey survey{.topics = {},
                                 .index_bytes = report.index_bytes,
                                 .newest_from = report.newest_from,
                                 .newest_to = report.newest_to};
  for (const auto& [id, found] : report.partitions) {
    const state::Partition* partition = topics.find(id);
    if (partition == nullptr) continue;
    replication::DiskSurvey::Topic& topic = survey.topics[partition->topic_id];
    topic.live_bytes += found.live_bytes;
    topic.header_bytes += found.header_bytes;
  }
  return survey;
}

}  // namespace

Engine::Engine(asio::io_context& io, const replication::Options& options,
               const replication::StableState& stable, storage::LogStore& store, Events events)
    : started_(std::chrono::steady_clock::now()),
      step_began_(started_),
      store_(store),
      events_(std::move(events)),
      replica_(options, stable, 0),
      cache_(stable.last()),
      attacher_(io.get_executor(), cache_, store, events_.send),
      state_attacher_(io.get_executor(), store, attacher_.pace(), events_.send,
                      [this](Index snapshot) { step()->on_snapshot_gone(snapshot); }),
      decoder_(io.get_executor(), store,
               [this](SnapshotDecoder::Decoded decoded) { step()->on_decoded(std::move(decoded)); }),
      workers_(io, Workers::usual_count()),
      command_thread_(io, 1),
      timer_(io),
      window_({.paces_producers = options.paces_producers}),
      append_queue_(io, {.fits = [this](std::uint64_t bytes) { return has_capacity_for(bytes); },
                         .is_window_open =
                             [this] {
                               return (window_.is_open(replica_) && append_pause_.expired()) ||
                                      !replica_.is_established();
                             }}),
      large_commands_(io, {.turn_of =
                               [this](const transport::WaitQueue::Waiter&) {
                                 using Turn = transport::WaitQueue::Turn;
                                 return is_turn_of_large_commands() ? Turn::now : Turn::later;
                               }}),
      handed_on_(replica_.decided()) {
  follow_archive();
  arm_timer();
}

Offset Engine::first_offset(PartId part) const { return storage::offset_in(archive_->cut.dropped, part); }

const state::NextOffsets& Engine::first_offsets() const { return archive_->cut.dropped; }

void Engine::follow_archive() {
  if (auto stored = store_.archive()) {
    archive_ = std::move(stored);
  } else if (!archive_ || archive_->end != replica_.base()) {
    archive_ = std::make_shared<const storage::Manifest>(storage::manifest_after(replica_.base_snapshot()));
  }
}

bool Engine::may_read_disk() const { return archive_->cleaned_at <= replica_.decided(); }

void Engine::tick() {
  step_began_ = std::chrono::steady_clock::now();
  const auto passed = std::chrono::duration_cast<std::chrono::milliseconds>(step_began_ - started_);
  now_ = static_cast<replication::Ticks>(passed.count());
  replica_.tick(now_, wall_clock_ms());
}

void Engine::begin() {
  ++open_steps_;
  if (!ticked_ && !stopped_) tick();
  ticked_ = true;
  const replication::Room before = replica_.room();
  replica_.on_room(store_.room(replica_.unwritten_bytes()));
  // Otherwise the shares would still be those of the full disk for a moment.
  if (replica_.room() < before) replica_.on_capacity(message_bytes_max_of(store_));
}

void Engine::on_disk_report(std::shared_ptr<const storage::DiskReport> report) {
  disk_report_ = std::move(report);
  if (!stopped_) step()->on_survey(survey_of(*disk_report_, replica_.decided_state().logs()));
}

void Engine::follow_capacity() {
  if (!stopped_) step()->on_capacity(message_bytes_max_of(store_));
}

void Engine::end() noexcept {
  if (--open_steps_ == 0 && !finishing_ && !stopped_) finish();
}

void Engine::forget(replication::RequestId request) {
  requests_.take(request);
  step()->forget(request);
}

void Engine::forget_all_of(const transport::Connection& connection) {
  const Step step(*this);
  for (const auto request : requests_.take_all_of(connection)) step->forget(request);
}

bool Engine::can_take(std::uint64_t bytes) const {
  return replica_.room() == replication::Room::none || store_.fits(replica_.unwritten_bytes() + bytes);
}

// Returns what waits in memory for the leader's own disk, or for those of a majority.
std::uint64_t Engine::in_flight_bytes() const {
  return std::max<std::uint64_t>(store_.unsynced_bytes(), replica_.undecided_bytes());
}

// The leader keeps in memory whatever is not yet synced here and by a majority, so that is bounded.
bool Engine::admit(const Asker& asker, std::uint64_t bytes) {
  const bool fits = in_flight_bytes() < replication::Options{}.unsynced_bytes_max &&
                    (!replica_.is_established() || can_take(bytes));
  if (!fits) events_.on_answer(asker, replication::Refused{ErrorCode::busy, nobody, {}, {}});
  return fits;
}

std::optional<replication::RequestId> Engine::append(Asker asker, const Group& group, Bytes messages,
                                                     const replication::AppendTerms& terms,
                                                     const AppendRequest* traced) {
  const auto core = step();
  if (!admit(asker, group.bytes)) return std::nullopt;
  asker.asked_at = step_began_;
  if (traced != nullptr) spans_.follow(asker, *traced);
  const auto id = requests_.add(std::move(asker));
  const bool is_in_turn = append_queue_.on_append(group.bytes);
  core->append(id, group, std::move(messages), terms);
  if (is_in_turn) window_.on_messages(replica_, group.bytes);
  return id;
}

std::optional<replication::RequestId> Engine::append(Asker asker, const AppendRequest& request) {
  replication::AppendTerms terms = terms_of(request);
  terms.exceeds_timer_limit = refuses_new_timers_ && !only_cancels_timers(request);
  return append(std::move(asker), group_of(request), request.messages, terms,
                request.trace ? &request : nullptr);
}

// If the disks are stuck, the wait ends before senders take the leader for dead. The append may be told `busy` then.
void Engine::append_later(Asker asker, AppendRequest request,
                          std::function<void(std::optional<replication::RequestId>)> on_submitted) {
  constexpr std::chrono::milliseconds append_wait_ms_max{1'000};
  const std::size_t bytes = request.messages.size();
  auto is_gone = [connection = asker.connection] { return connection && !connection->is_open(); };
  auto submit = [this, asker = std::move(asker), request = std::move(request),
                 on_submitted = std::move(on_submitted)] { on_submitted(append(asker, request)); };
  append_queue_.wait(
      {std::move(submit), std::move(is_gone), std::chrono::steady_clock::now() + append_wait_ms_max, bytes});
}

void Engine::copy(Asker asker, std::vector<PassEntry> entries, std::uint64_t bytes) {
  const auto core = step();
  const bool is_in_turn = append_queue_.on_append(bytes);
  core->copy(requests_.add(std::move(asker)), std::move(entries));
  if (is_in_turn) window_.on_messages(replica_, bytes);
}

void Engine::fire(Asker asker, Firing firing) {
  const auto core = step();
  const std::uint64_t bytes = firing.bytes();
  if (!admit(asker, bytes)) return;
  const bool is_in_turn = append_queue_.on_append(bytes);
  core->fire(requests_.add(std::move(asker)), std::move(firing));
  if (is_in_turn) window_.on_messages(replica_, bytes);
}

PauseHandle Engine::pause_appends() {
  PauseHandle pause = append_pause_.lock();
  if (!pause) append_pause_ = pause = std::make_shared<bool>();
  return pause;
}

std::optional<replication::RequestId> Engine::run(Asker asker, const RunRequest& request) {
  const auto core = step();
  if (!admit(asker, request.commands.size())) return std::nullopt;
  if (!request.traces.empty()) spans_.follow(asker, request);
  const auto id = requests_.add(std::move(asker));
  core->run(id, group_of(request), request.commands);
  // Commands whose wait has timed out must not take the producers' floor rate.
  if (has_large_commands(request) && is_turn_of_large_commands())
    window_.on_large_commands(request.commands.size());
  return id;
}

bool Engine::may_run(const RunRequest& request) const {
  return !has_large_commands(request) || (large_commands_.is_empty() && is_turn_of_large_commands());
}

bool Engine::is_turn_of_large_commands() const {
  const replication::ProducerPacing& pacing = window_.pacing();
  return paced_by() == nobody || pacing.has_credit_for_keys() ||
         (!pacing.is_holding() && append_queue_.is_empty());
}

// The wait ends before the member that has relayed the commands would retry them.
void Engine::run_later(Asker asker, RunRequest request,
                       std::function<void(std::optional<replication::RequestId>)> on_submitted) {
  constexpr std::chrono::seconds run_wait_max{2};
  auto is_gone = [connection = asker.connection] { return connection && !connection->is_open(); };
  auto submit = [this, asker = std::move(asker), request = std::move(request),
                 on_submitted = std::move(on_submitted)] { on_submitted(run(asker, request)); };
  large_commands_.wait(
      {std::move(submit), std::move(is_gone), std::chrono::steady_clock::now() + run_wait_max}, {});
}

std::optional<replication::RequestId> Engine::transact(Asker asker, const txn::Request& request) {
  const auto core = step();
  // The request may end a transaction, and then writes a marker for each of its partitions.
  const state::Transactions& table = replica_.tail_state().transactions();
  std::size_t partitions = request.partitions.size();
  if (const state::TransactionalId* known = table.find(request.id))
    partitions += table.partition_count_of(known->current.id);
  if (!admit(asker, request.id.size() + request.offsets.size() + partitions * txn::marker_bytes_max))
    return std::nullopt;
  const auto id = requests_.add(std::move(asker));
  core->transact(id, request);
  return id;
}

// Only a confirmed leader may say that the transaction is over (TX2). It does so for the empty id, which nobody has.
std::optional<replication::RequestId> Engine::transact(Asker asker, const AbortTransactionRequest& request) {
  const state::OpenTransaction* open = replica_.tail_state().transactions().find_open(request.producer);
  const bool is_open = open != nullptr && open->opened_at == request.opened_at;
  return transact(std::move(asker),
                  txn::Request{.action = txn::Request::Action::evict, .id = is_open ? open->id : ""});
}

// A member that does not lead lets every append pass, since its client should hear the refusal at once. The bound is above one half,
// at which a leader with a slow disk hands over (H3).
bool Engine::has_capacity_for(std::uint64_t bytes) const {
  if (!replica_.is_established()) return true;
  return in_flight_bytes() < replication::Options{}.unsynced_bytes_max / 4 * 3 && can_take(bytes);
}

void Engine::finish() {
  finishing_ = true;
  seal_if_worth_it();
  window_.follow(replica_, now_);
  // The timer's step is reported even without output. An idle member without peers has none, and OwnSync would take
  // it for a paused process.
  for (auto output = replica_.take_output();
       (std::exchange(is_timers_step_, false) || !output.empty()) && !stopped_;
       output = replica_.take_output()) {
    hand_on(output);
    seal_if_worth_it();
    window_.follow(replica_, now_);
  }
  if (window_.pacing().is_holding() && replica_.is_established()) append_queue_.on_paced();
  finishing_ = false;
  ticked_ = false;
  write_checkpoint_that_was_asked_for();
  if (!stopped_) arm_timer();
}

void Engine::on_durable(RecordNumber upto) {
  if (stopped_) return;
  spans_.on_durable(upto);
  const Step step(*this);
  step->on_durable(upto);
  cache_.on_durable(replica_.durable());
}

std::string Engine::address_of(NodeId member) const {
  std::string linked = events_.linked_at(member);
  return linked.empty() ? member_info(replica_, member).address : linked;
}

void Engine::stop() {
  stopped_ = true;
  timer_.cancel();
}

void Engine::write_checkpoint() { write_checkpoint({}); }

// Not within the step: what it decides is handed to the disk at its end.
bool Engine::ask_for_checkpoint(storage::LogStore::CheckpointDone done) {
  if (replica_.decided() == 0 || stopped_) return false;
  checkpoint_asked_.push_back(std::move(done));
  return true;
}

// One for all who asked meanwhile.
void Engine::write_checkpoint_that_was_asked_for() {
  if (checkpoint_asked_.empty() || half_checkpoint_ || stopped_) return;
  write_checkpoint([asked = std::exchange(checkpoint_asked_, {})](const Result<void>& written) {
    for (const auto& done : asked) done(written);
  });
}

// This thread encodes the tables that are expensive to copy, and the store's threads do the rest.
void Engine::write_checkpoint(storage::LogStore::CheckpointDone done) {
  const Index index = replica_.decided();
  if (index == 0 || half_checkpoint_) return;
  const StepName outer = StepName::current();
  checkpoint_name_.begin();
  replication::BallotRuns ballots = replica_.ballots();
  ballots.truncate(index + 1);
  const state::Tables& tables = replica_.decided_state();
  auto [front, encode_rest] = state::begin_encoding_tables(tables);
  half_checkpoint_ = {{index, std::move(ballots), std::move(front), std::move(encode_rest)},
                      tables.has_store(),
                      std::move(done)};
  if (replica_.ran() == index) {
    finish_checkpoint(replica_.store());
  } else {
    replica_.keep_store();
  }
  outer.begin();
}

void Engine::follow_half_checkpoint(const replication::Output& output) {
  const Index index = half_checkpoint_->checkpoint.index;
  if (output.kept_store && output.kept_store->index == index)
    return finish_checkpoint(output.kept_store->store);
  if (!output.installed || output.installed->index <= index) return;
  // The store of that entry never comes now. Whoever has asked gets a checkpoint of the snapshot.
  if (half_checkpoint_->done) checkpoint_asked_.push_back(std::move(half_checkpoint_->done));
  half_checkpoint_.reset();
}

// The store can be large, but its copy costs nothing. So the thread that writes the checkpoint also encodes it.
void Engine::finish_checkpoint(const state::Store& store) {
  HalfCheckpoint half = *std::exchange(half_checkpoint_, std::nullopt);
  if (half.has_store) {
    const auto encoder = std::make_shared<state::StoreEncoder>(store);
    half.checkpoint.more = [rest_of_tables = std::move(half.checkpoint.more), encoder]() mutable {
      return rest_of_tables ? std::exchange(rest_of_tables, nullptr)() : encoder->next();
    };
  }
  store_.write_checkpoint(std::move(half.checkpoint), std::move(half.done));
}

void Engine::run_aside(std::shared_ptr<replication::OffloadedCommands> run) {
  command_thread_.put_aside([large = run.get()] { return large->run(), true; },
                            [this, run](bool) {
                              commands_name_.begin();
                              if (!stopped_) step()->on_ran(*run);
                            });
}

void Engine::seal_if_worth_it() {
  if (!replica_.has_open_batch()) return;
  const bool room = replica_.undecided_entries() < entries_under_way_max;
  const bool is_due = seals_at_ && now_ >= *seals_at_;
  if (!room && !is_due && replica_.open_batch_bytes() < batch_bytes_worth_sealing) return;
  replica_.seal();
  seals_at_ = has_far_voters() ? std::optional(now_ + far_seals_every_ms) : std::nullopt;
}

bool Engine::has_far_voters() const {
  return std::ranges::any_of(replica_.tail_state().members().voters(), [this](NodeId voter) {
    return replica_.peer(voter).round_trip.value_or(0) >= far_from_round_trip_ms;
  });
}

// Records first: what a message relies on is handed to the disk before the message leaves.
void Engine::hand_on(replication::Output& output) {
  attacher_.on_promised(replica_.promised());
  state_attacher_.on_promised(replica_.promised());
  if (!output.records.empty()) persist(std::move(output.records));
  if (half_checkpoint_) follow_half_checkpoint(output);
  if (replica_.decided() >= store_.checkpoint_due()) write_checkpoint();
  for (auto& outgoing : output.messages) send(std::move(outgoing));
  for (auto& [from, message] : output.for_cleaner) store_.tell_cleaner(from, std::move(message));
  if (output.received) decoder_.decode(std::move(output.received));
  for (auto& run : output.large_runs) run_aside(std::move(run));
  for (const auto& answered : output.answers) {
    if (const auto asker = requests_.take(answered.request)) events_.on_answer(*asker, answered.answer);
  }
  if (events_.on_role_change) {
    for (const auto& change : output.role_changes) events_.on_role_change(change);
  }
  if (output.installed) events_.on_installed(*output.installed);
  for (const auto& decided : output.decided) cache_.on_decided(decided.index, decided.offset);
  if (output.installed) handed_on_ = output.installed->index;
  if (!output.decided.empty()) handed_on_ = std::max(handed_on_, output.decided.back().index);
  for (const auto& decided : output.decided) events_.on_decided(decided);
  if (!output.repaired.empty()) events_.on_repaired(std::move(output.repaired));
  for (const auto& notice : output.notices) events_.on_notice(notice);
  events_.on_step();
}

void Engine::send(replication::Outgoing outgoing) {
  auto* chunk = std::get_if<SnapshotChunk>(&outgoing.message);
  if (chunk != nullptr) return state_attacher_.submit(outgoing.to, std::move(*chunk));
  attacher_.submit(outgoing.to, std::move(outgoing.message));
}

void Engine::persist(std::vector<replication::NumberedRecord> records) {
  for (const auto& [number, record] : records) {
    cache_.on_record(record);
    spans_.on_record(number, record);
    if (const auto* appended = std::get_if<replication::AppendRecord>(&record)) {
      for (const EntryPtr& entry : appended->entries) events_.on_appended(*entry);
    } else if (const auto* truncated = std::get_if<replication::TruncateRecord>(&record)) {
      attacher_.on_truncated(truncated->from);
    } else if (std::holds_alternative<replication::CompactRecord>(record)) {
      follow_archive();
    } else if (std::holds_alternative<replication::InstallRecord>(record)) {
      follow_archive();
      attacher_.on_installed();
    }
  }
  store_.write(std::move(records));
}

// One that was set too early finds nothing to do, and is cheaper than to set it anew for every message.
void Engine::arm_timer() {
  auto deadline = std::max<replication::Ticks>(replica_.deadline(), 1);
  if (seals_at_ && replica_.has_open_batch()) deadline = std::min(deadline, *seals_at_);
  if (armed_for_ != 0 && armed_for_ <= deadline) return;
  armed_for_ = deadline;
  timer_.expires_at(started_ + std::chrono::milliseconds(deadline));
  timer_.async_wait([this, deadline](const std::error_code& error) {
    if (error || armed_for_ != deadline) return;
    // A Step that outlives its handler would keep the core's output for ever.
    BELLWETHER_ASSERT(open_steps_ == 0);
    armed_for_ = 0;
    if (replica_.ran() < replica_.decided()) commands_name_.begin();
    is_timers_step_ = true;
    step();
  });
}

void Engine::advance_clock(std::chrono::milliseconds time) {
  started_ -= time;
  armed_for_ = 0;
  arm_timer();
}

}  // namespace bellwether::node
