#include "timers/scheduler.hpp"

#include <algorithm>

#include "records/abort_filter.hpp"
#include "records/timer_records.hpp"
#include "records/unpacked.hpp"

namespace bellwether::timers {
namespace {

static_assert(records::due_ms_end <= Timer::due_ms_max);

// Markers, plain messages and unreadable batches have no ids.
template <typename Visit>
void visit_ids(const StoredBatch& batch, std::uint64_t seed, const Visit& visit) {
  if (!batch.is_record_batch || !records::has_messages(batch)) return;
  const records::Unpacked unpacked(batch.bytes, batch.count);
  for (std::uint32_t position = 0; position < unpacked.count(); ++position) {
    if (const auto id = unpacked.key(position)) visit(IdHash::of(*id, seed));
  }
}

bool is_within(const std::vector<StoredBatch>& batches, const Cost& limit) {
  Cost cost;
  for (const StoredBatch& batch : batches) {
    // Each batch is parsed on its own, which takes as long as a few records.
    cost += records::cost_to_unpack(batch.bytes.span()) + Cost{.records = 3};
    if (!cost.is_within(limit)) return false;
  }
  return true;
}

}  // namespace

Scheduler::Scheduler(PartitionId partition, Offset end, const SchedulerOptions& options)
    : partition_(partition), options_(options), appended_end_(end), known_from_(end) {}

// ---- the thread that appends

void Scheduler::on_appended(StoredBatch batch) {
  if (batch.next() <= appended_end_) return;
  appended_bytes_ += batch.bytes.size() + sizeof(StoredBatch);
  if (batch.offset != appended_end_ || appended_bytes_ > options_.appended_bytes_max)
    return forget_appended(batch.next());
  appended_end_ = batch.next();
  appended_.push_back(std::move(batch));
}

void Scheduler::forget_appended(Offset end) {
  appended_.clear();
  appended_bytes_ = 0;
  known_from_ = appended_end_ = end;
}

Scheduler::Plan Scheduler::plan(const View& view) {
  using enum Plan::Action;
  input_.view = view;
  position_ = std::max(position_, view.first);
  status_ = {.is_loaded = status_.is_loaded || position_ >= std::min(view.stable, known_from_),
             .pending = index_.size(),
             .invalid = invalid_,
             .last_invalid = last_invalid_};
  if (const Timer* earliest = index_.earliest()) status_.earliest_ms = std::uint64_t{earliest->due_ms};

  if (!view.may_fire || position_ < known_from_) due_.reset();
  if (due_) {
    const auto spacing = static_cast<Offset>(squared_batch_offsets_ / batch_offsets_);
    std::vector<Read> reads = due_->wants(options_.reads_at_once_max, spacing);
    if (!reads.empty() && reads.front().offset < view.first) return {work};
    if (!reads.empty() || must_hash_) return {work, std::move(reads)};
    return {is_in_flight_ ? wait : fire};
  }
  if (position_ < view.stable) return {work, {{position_, limits::mib}}};
  // An open transaction keeps the index from these batches, and their ids take less memory than they do.
  const bool has_held_batches = !appended_.empty() && appended_.front().next() <= view.end;
  if (has_held_batches || !fired_.empty()) return {work};
  if (!view.may_fire || !next_ms_ || position_ < known_from_) return {wait};
  return *next_ms_ <= view.now_ms ? Plan{work} : Plan{wait, {}, next_ms_};
}

void Scheduler::prepare(std::vector<ReadResult> results) {
  input_.known_from = known_from_;
  input_.results = std::move(results);
  input_.appended = std::exchange(appended_, {});
  input_.fired = std::exchange(fired_, {});
  appended_bytes_ = 0;
  must_hash_ = false;
}

// A timer's tombstone would erase any later record with its id, so the check covers the whole log, and nothing may be
// appended between the check and the firing (TM6).
std::optional<Firing> Scheduler::fire(const state::Topics& tail, std::uint64_t time_ms) {
  const state::Partition* partition = tail.find(partition_);
  const state::Topic* topic = partition == nullptr ? nullptr : tail.find(partition->topic_id);
  const bool is_enabled = topic != nullptr && is_timer_topic(topic->name, topic->configs);
  const state::Topic* target = is_enabled ? tail.find(target_of_timers(topic->name)) : nullptr;
  if (partition != nullptr && partition->next != appended_end_) forget_appended(partition->next);
  if (target == nullptr || position_ < known_from_) due_.reset();
  if (!due_) return std::nullopt;
  must_hash_ = !is_within(appended_, options_.checked_at_once);
  if (must_hash_) return std::nullopt;

  DueTimers due = *std::exchange(due_, std::nullopt);
  for (const StoredBatch& batch : appended_)
    visit_ids(batch, options_.seed, [&due](const IdHash& id) { due.strike(id); });
  for (const Timer& timer : due.ready()) {
    if (timer.offset < partition->first) due.strike(timer.id);
  }
  in_flight_ = due.ready();
  is_in_flight_ = !in_flight_.empty();
  return is_in_flight_ ? std::optional(due.firing(partition_, *target, time_ms)) : std::nullopt;
}

// An open transaction may keep the index from reading the tombstones, and select() would pass these timers again and again.
void Scheduler::on_fired(bool is_decided) {
  if (is_decided) fired_.append_range(in_flight_);
  in_flight_.clear();
  is_in_flight_ = false;
}

// ---- the worker

void Scheduler::work() {
  erase_unless_replaced(std::exchange(input_.fired, {}));
  if (due_) erase_unless_replaced(due_->take({0, input_.view.first, {}}));
  for (const ReadResult& read : std::exchange(input_.results, {})) {
    if (due_) {
      erase_unless_replaced(due_->take(read));
    } else {
      for (const StoredBatch& batch : read.batches) index_batch(batch);
      position_ = std::max(position_, read.next);
    }
  }
  forget_read_ids();
  for (const StoredBatch& batch : std::exchange(input_.appended, {})) {
    if (batch.next() > position_) remember_ids(batch);
  }
  if (!due_) select();
}

void Scheduler::erase_unless_replaced(const std::vector<Timer>& timers) {
  for (const Timer& timer : timers) {
    const Timer* current = index_.find(timer.id);
    if (current != nullptr && current->offset == timer.offset) index_.erase(timer.id);
  }
}

// An invalid record removes its id's timer, because compaction would do so, too.
void Scheduler::index_batch(const StoredBatch& batch) {
  if (!records::has_messages(batch)) return;
  if (!batch.is_record_batch) return note_invalid(batch.offset, batch.count);
  const records::Unpacked unpacked(batch.bytes, batch.count);
  if (!unpacked.is_readable()) return note_invalid(batch.offset, batch.count);
  batch_offsets_ += batch.count;
  squared_batch_offsets_ += static_cast<double>(batch.count) * batch.count;
  for (std::uint32_t position = 0; position < unpacked.count(); ++position) {
    const Offset offset = batch.offset + unpacked.offset_delta(position);
    if (offset < position_) continue;
    const records::Message record = unpacked.message(position);
    const auto fields = records::TimerFields::of(record);
    const bool is_valid = fields.problem().empty();
    if (!is_valid) note_invalid(offset, 1);
    if (!fields.id) continue;
    const IdHash id = IdHash::of(*fields.id, options_.seed);
    const auto due_ms =
        is_valid && !fields.is_tombstone ? fields.due.and_then(records::parse_due_time) : std::nullopt;
    if (!due_ms) {
      index_.erase(id);
      continue;
    }
    const std::uint64_t bytes = fields.bytes + record.headers.size() * sizeof(records::Header);
    index_.put(
        {id, offset, *due_ms & Timer::due_ms_max, std::min(bytes, Timer::bytes_max) & Timer::bytes_max});
  }
}

void Scheduler::note_invalid(Offset offset, std::uint64_t count) {
  invalid_ += count;
  last_invalid_ = offset;
}

void Scheduler::remember_ids(const StoredBatch& batch) {
  const bool fits = unread_ids_.size() + batch.count <= options_.unread_ids_max;
  if (!fits) forgotten_end_ = batch.next();
  if (!fits && !due_) return;
  visit_ids(batch, options_.seed, [&](const IdHash& id) {
    if (due_) due_->strike(id);
    if (!fits) return;
    unread_ends_[id.low] = batch.next();
    unread_ids_.emplace_back(id.low, batch.next());
  });
}

void Scheduler::forget_read_ids() {
  for (; !unread_ids_.empty() && unread_ids_.front().second <= position_; unread_ids_.pop_front()) {
    const auto found = unread_ends_.find(unread_ids_.front().first);
    if (found != unread_ends_.end() && found->second <= position_) unread_ends_.erase(found);
  }
}

void Scheduler::select() {
  next_ms_.reset();
  if (position_ < std::max(input_.known_from, forgotten_end_)) return;
  std::vector<Timer> chosen;
  std::size_t bytes = 0;
  index_.visit_in_order([&](const Timer& timer) {
    if (unread_ends_.contains(timer.id.low)) return true;
    if (!next_ms_) next_ms_ = std::uint64_t{timer.due_ms};
    if (!input_.view.may_fire || timer.due_ms > input_.view.now_ms) return false;
    chosen.push_back(timer);
    bytes += timer.bytes;
    return chosen.size() < options_.entry_timers_max && bytes < options_.entry_bytes;
  });
  if (!chosen.empty()) due_.emplace(chosen);
}

}  // namespace bellwether::timers
