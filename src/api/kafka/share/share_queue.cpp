#include "api/kafka/share/share_queue.hpp"

#include <algorithm>

#include "base/printable.hpp"
#include "records/abort_filter.hpp"

namespace bellwether::kafka {
namespace {

constexpr std::uint64_t loss_log_interval_ms = 1'000;
constexpr std::uint64_t overruns_kept_ms = 900'000;
constexpr std::size_t listed_jobs_max = 200;
constexpr std::size_t listed_jobs_of_partition_max = 20;

std::size_t bytes_per_record(std::span<const StoredBatch> batches) {
  std::size_t bytes = 0;
  std::size_t count = 0;
  for (const StoredBatch& batch : batches) {
    bytes += batch.bytes.size();
    count += batch.count;
  }
  return bytes / std::max<std::size_t>(count, 1) + 1;
}

std::uint64_t take_credit_time(GroupEnvironment& environment, const std::string& group) {
  const auto entry = environment.credit_whole_at.extract(group);
  return entry ? entry.mapped() : 0;
}

}  // namespace

ShareQueue::ShareQueue(GroupEnvironment& environment, const ShareSettings& settings,
                       state::ConsumerGroup stored)
    : environment_(environment),
      host_(*environment.share_host),
      settings_(settings),
      stored_(std::move(stored)),
      credit_(settings.attempts_per_hour, environment.now, take_credit_time(environment, stored_.name())),
      writes_(environment),
      letters_(host_, stored_.name(), settings,
               {.records_of = [this](PartitionId id) -> SharePartition& { return load(id).records; },
                .on_change = [this](PartitionId id) { after_change(load(id)); }}) {
  stored_.visit_places([this](const state::CommittedOffset& start) {
    ready_.emplace_hint(ready_.end(), ++last_turn_, start.part);
    if (state::ShareWindow::without_runs(start.text()).size() < start.text().size()) letters_.add(start.part);
  });
}

ShareQueue::~ShareQueue() { environment_.share_window_records -= window_records_; }

void ShareQueue::on_started(state::ConsumerGroup stored, std::span<const StoredStart> starts) {
  stored_ = std::move(stored);
  for (const StoredStart& start : starts) ready_.emplace_hint(ready_.end(), ++last_turn_, start.partition);
}

// New settings may be the cure for expiring locks, and may raise the worker limit.
void ShareQueue::on_settings() {
  overruns_ = {};
  credit_.set_rate(settings_.attempts_per_hour, environment_.now);
  needs_dispatch_ = !waiters_.empty();
  for (const auto& [id, partition] : loaded_) swept_.insert(swept_.end(), id);
}

service::Isolation ShareQueue::isolation() const {
  return settings_.reads_committed ? service::Isolation::committed : service::Isolation::uncommitted;
}

ShareQueue::Loaded& ShareQueue::load(PartitionId id) {
  if (const auto found = loaded_.find(id); found != loaded_.end()) return found->second;
  // The store forgets the start when the topic is deleted. The next sweep then unloads the partition again.
  const state::CommittedOffset* found = stored_.find(id);
  const state::CommittedOffset start = found == nullptr ? state::CommittedOffset() : *found;
  swept_.insert(id);
  const std::uint64_t waited_ms = environment_.real_time_ms() - environment_.backoffs_began_by_ms;
  return loaded_
      .emplace(id, Loaded{id, SharePartition(settings_, ledger_, start.next, start.text(), waited_ms)})
      .first->second;
}

void ShareQueue::make_ready(Loaded& partition) {
  if (partition.turn != Turn::idle) return;
  partition.turn = Turn::ready;
  partition.turn_number = ++last_turn_;
  ready_.emplace_hint(ready_.end(), last_turn_, partition.id);
  needs_dispatch_ = !waiters_.empty();
}

// This function must follow each call that may change the partition's records.
void ShareQueue::after_change(Loaded& partition) {
  const std::size_t size = partition.records.open_records();
  const std::size_t before = std::exchange(partition.counted_records, size);
  window_records_ = window_records_ + size - before;
  environment_.share_window_records = environment_.share_window_records + size - before;
  if (size > 0) swept_.insert(partition.id);
  if (const std::uint32_t count = partition.records.take_overruns(); count > 0) {
    if (!are_overruns_recent()) overruns_ = {.first_at = environment_.now};
    overruns_.count += count;
    overruns_.last_at = environment_.now;
  }
  if (!partition.records.take_change()) return;
  ++changes_;
  // A waiting worker may be below its limit again, although its partitions have been ready all along.
  needs_dispatch_ = !waiters_.empty();
  writes_.add(partition.id);
  make_ready(partition);
}

// ---- fetches

// Returns nullopt if the partition's topic was deleted.
std::optional<service::PartitionBounds> ShareQueue::follow_deletions(Loaded& partition) {
  const auto bounds = host_.bounds(partition.id);
  if (bounds) {
    partition.records.lose_before(bounds->first,
                                  std::bind_front(&ShareHost::count_deleted, &host_, partition.id));
  }
  return bounds;
}

bool ShareQueue::is_delayed(std::uint64_t append_ms) const {
  return settings_.delay_ms > 0 && host_.now_ms() < append_ms + settings_.delay_ms;
}

std::vector<WantedKeys> ShareQueue::wanted_keys(const Claim& claim, const service::ReadResult& read) const {
  std::vector<WantedKeys> wanted;
  for (const service::ReadPosition& position : claim) {
    const Loaded& partition = loaded_.at(position.partition);
    if (!partition.needs_keys) continue;
    const Offset unread = partition.records.first_unread();
    const Offset limit = std::min(partition.records.delivery_limit(), unread + share_window_max);
    for (const StoredBatch& batch : read.batches) {
      if (batch.part != partition.id || !records::has_messages(batch)) continue;
      const Offset first = std::max(batch.offset, unread);
      const Offset end = std::min(batch.next(), limit);
      if (first < end) wanted.push_back({batch, first, end});
    }
  }
  return wanted;
}

// All keys are learned before any record is locked, because unblocking costs as much as the whole window.
void ShareQueue::learn_keys(Loaded& partition, Offset offset, std::span<const StoredBatch> batches,
                            std::span<const KeyRun> runs) {
  const Offset unread = partition.records.first_unread();
  auto run = runs.begin();
  for (const StoredBatch& batch : batches) {
    if (!records::has_messages(batch)) continue;
    if (run == runs.end() || is_delayed(batch.time_ms)) break;
    partition.records.skip(std::exchange(offset, batch.next()), batch.offset);
    if (run->first < batch.next()) partition.records.learn(*run++);
  }
  partition.records.unblock();
  if (partition.records.first_unread() > unread) ++learned_keys_;
}

// `batches` are those that a read from `offset` has returned for the partition. Those with a locked record go to `sent`.
std::vector<AcquiredRecords> ShareQueue::lock_batches(Loaded& partition, Offset offset,
                                                      std::span<StoredBatch> batches,
                                                      const service::PartitionResult& result,
                                                      Delivery& delivery, std::vector<StoredBatch>& sent) {
  SharePartition& records = partition.records;
  std::vector<AcquiredRecords> acquired;
  for (StoredBatch& batch : batches) {
    if (!records::has_messages(batch)) continue;
    records.skip(offset, batch.offset);
    if (delivery.is_full()) return acquired;
    if (is_delayed(batch.time_ms)) {
      partition.delayed_offset = batch.offset;
      partition.delayed_append_ms = batch.time_ms;
      return acquired;
    }
    offset = batch.next();
    const std::uint32_t before = delivery.records;
    records.lock(batch.offset, batch.next(), delivery, acquired);
    if (delivery.records > before) sent.push_back(std::move(batch));
  }
  // Only a successful read shows that the remaining offsets have no record (QU8).
  if (result.error == service::ReadError::none) records.skip(offset, result.next);
  return acquired;
}

ShareQueue::Acquired ShareQueue::deliver(const Claim& claim, service::ReadResult& read, Delivery delivery,
                                         const RecordKeys& keys) {
  grow_credit();
  delivery.records_max = writes_.lacks_space() ? 0 : std::min(delivery.records_max, deliverable());
  if (settings_.attempts_per_hour > 0) delivery.completes_batch = false;
  std::vector<StoredBatch> batches = std::exchange(read.batches, {});
  if (claim.size() > 1) std::ranges::stable_sort(batches, {}, &StoredBatch::part);
  Acquired acquired;
  for (std::size_t at = 0; at < claim.size(); ++at) {
    Loaded& partition = loaded_.at(claim[at].partition);
    const service::PartitionResult& result = read.partitions[at];
    const std::span<StoredBatch> own =
        std::ranges::equal_range(batches, partition.id, {}, &StoredBatch::part);
    if (!own.empty()) partition.record_bytes = bytes_per_record(own);
    partition.is_read_alone = own.empty();
    if (const auto runs = keys.find(partition.id); runs != keys.end())
      learn_keys(partition, claim[at].offset, own, runs->second);
    auto locked = lock_batches(partition, claim[at].offset, own, result, delivery, read.batches);
    after_change(partition);
    end_claim(partition);
    if (!locked.empty()) {
      acquired.emplace(partition.id, std::move(locked));
    } else if (result.error == service::ReadError::unreadable ||
               (batches.empty() && result.next == claim[at].offset)) {
      // Another read at once would fail in the same way.
      swept_.insert(partition.id);
    } else {
      make_ready(partition);
    }
  }
  credit_.spend(delivery.records);
  if (delivery.needs_idle_worker) draining_.insert(delivery.lock.owner);
  // The partitions that had their turn go last.
  for (const auto& [id, locked] : acquired) make_ready(loaded_.at(id));
  return acquired;
}

void ShareQueue::give_back(const Claim& claim) {
  for (const service::ReadPosition& position : claim) {
    Loaded& partition = loaded_.at(position.partition);
    partition.is_read_alone = false;
    end_claim(partition);
    make_ready(partition);
  }
}

// The topic may have been deleted meanwhile, and its partitions unloaded.
void ShareQueue::withdraw(const Acquired& acquired, LockOwner owner) {
  for (const auto& [id, ranges] : acquired) {
    const auto found = loaded_.find(id);
    if (found == loaded_.end()) continue;
    for (const AcquiredRecords& range : ranges) {
      for (std::int64_t offset = range.first_offset; offset <= range.last_offset; ++offset)
        found->second.records.unlock(static_cast<Offset>(offset), owner);
    }
    after_change(found->second);
    make_ready(found->second);
  }
}

// ---- acknowledgements and writes

// Every member counts a deleted record as lost at once, so a later accept must not lower that count.
Code ShareQueue::acknowledge(PartitionId id, std::span<const AcknowledgementBatch> batches,
                             const RecordLock& lock) {
  Loaded& partition = load(id);
  follow_deletions(partition);
  const Code code = partition.records.acknowledge(batches, lock);
  after_change(partition);
  return code;
}

std::optional<ReceiptRefusal> ShareQueue::settle(PartitionId id, Offset offset, AcknowledgeType type,
                                                 const RecordLock& lock, const Remarks& remarks) {
  Loaded& partition = load(id);
  follow_deletions(partition);
  const bool has_failed_before = partition.records.awaits_letter(offset);
  const auto refusal = partition.records.settle(offset, type, lock, remarks.delay_ms);
  if (!has_failed_before && partition.records.awaits_letter(offset))
    letters_.keep_reason(id, offset, remarks.reason);
  after_change(partition);
  return refusal;
}

void ShareQueue::unlock(PartitionId id, Offset offset, LockOwner owner, std::uint32_t delay_ms) {
  Loaded& partition = load(id);
  partition.records.unlock(offset, owner, delay_ms);
  after_change(partition);
  make_ready(partition);
}

void ShareQueue::release_all(const std::set<LockOwner>& owners) {
  for (auto& [id, partition] : loaded_) {
    if (partition.records.locked() == 0) continue;
    partition.records.release_all(owners);
    after_change(partition);
  }
}

void ShareQueue::disconnect_all(const std::set<LockOwner>& owners) {
  if (!settings_.orders_by_key) return release_all(owners);
  for (auto& [id, partition] : loaded_) partition.records.disconnect_all(owners);
}

std::vector<StoredStart> ShareQueue::begin_write() {
  // Encoding a window costs as much as its records, however few bytes it yields (CA1).
  constexpr std::size_t records_max = 50'000;
  constexpr std::size_t bytes_max =
      limits::share_write_bytes_max - StoredStart::head_bytes - command::offset_metadata_bytes_max;
  std::vector<StoredStart> starts;
  for (std::size_t bytes = 0, records = 0;
       !writes_.is_empty() && bytes < bytes_max && records < records_max;) {
    Loaded& partition = loaded_.at(writes_.take_next());
    starts.push_back({partition.id, partition.records.start(), partition.records.begin_write()});
    bytes += StoredStart::head_bytes + starts.back().metadata.size();
    records += examination_cost + partition.counted_records;
  }
  return starts;
}

void ShareQueue::on_stored(std::span<const StoredStart> written) {
  if (writes_.lacks_space()) needs_dispatch_ = true;
  writes_.on_stored(written);
  for (const StoredStart& start : written) {
    Loaded& partition = loaded_.at(start.partition);
    partition.records.end_write(environment_.deadline_in(settings_.lock_ms));
    make_ready(partition);
    const auto window = state::ShareWindow::decode(start.metadata);
    if (window.awaiting_letters() > 0) letters_.add(partition.id);
    if (window.totals.skipped > partition.logged.skipped || window.totals.lost > partition.logged.lost)
      unlogged_.insert(partition.id);
  }
  letters_.send();
}

void ShareQueue::fail_pending(Code code) {
  if (settings_.orders_by_key ? !ledger_.is_empty() : ledger_.has_backoffs())
    environment_.backoffs_began_by_ms = environment_.real_time_ms();
  remember_credit();
  writes_.fail_waiting(code);
  for (auto& [number, waiter] : waiters_)
    environment_.defer(std::move(waiter.on_claim), std::unexpected(code));
  // Freeing 10,000 partitions with their watches takes longer than a step may (CA1).
  const auto unloaded = std::make_shared<std::map<PartitionId, Loaded>>(std::exchange(loaded_, {}));
  for (std::size_t count = 0; count < unloaded->size(); count += examined_per_step) {
    environment_.responses.emplace_back([unloaded] {
      for (std::size_t left = examined_per_step; left > 0 && !unloaded->empty(); --left)
        unloaded->erase(unloaded->begin());
    });
  }
}

// ---- time

std::uint64_t ShareQueue::due() const {
  if (needs_dispatch_) return 0;
  const bool rests = swept_.empty() && letters_.is_empty() && unlogged_.empty() && !writes_.lacks_space();
  return rests && !awaits_clock() ? UINT64_MAX : next_sweep_at_;
}

void ShareQueue::work() {
  grow_credit();
  if (next_sweep_at_ <= environment_.now) sweep();
  if (needs_dispatch_) dispatch();
}

void ShareQueue::sweep() {
  bool has_deletion = false;
  for (std::size_t count = 0; count < examined_per_step; ++count) {
    const auto next = swept_.lower_bound(next_to_sweep_);
    if (next == swept_.end()) break;
    Loaded& partition = loaded_.at(*next);
    next_to_sweep_ = PartitionId{number(*next) + 1};
    if (!host_.bounds(partition.id)) {
      has_deletion = true;
      forget(partition);
      continue;
    }
    partition.records.expire(environment_.now);
    after_change(partition);
    make_ready(partition);
    if (partition.counted_records == 0) swept_.erase(next);
  }
  // Workers learn of a deleted topic from their responses.
  if (has_deletion) {
    for (const auto& [fetch, waiter] : waiters_) end_wait(fetch);
  }
  if (swept_.lower_bound(next_to_sweep_) != swept_.end()) return;
  next_to_sweep_ = {};
  next_sweep_at_ = environment_.now + 1;
  if (!std::exchange(draining_, {}).empty()) needs_dispatch_ = !waiters_.empty();
  letters_.send();
  if (unlogged_.empty() || environment_.now < next_log_at_) return;
  next_log_at_ = environment_.now + loss_log_interval_ms;
  log_losses();
}

// Unloads the partition of a deleted topic, unless a read, a write or a letter still needs it.
void ShareQueue::forget(Loaded& partition) {
  const PartitionId id = partition.id;
  if (partition.turn == Turn::claimed || writes_.has(id) || letters_.is_sending(id)) return;
  partition.records.abandon();
  window_records_ -= partition.counted_records;
  environment_.share_window_records -= partition.counted_records;
  ready_.erase(partition.turn_number);
  for (auto* ids : {&swept_, &unlogged_}) ids->erase(id);
  letters_.forget(id);
  loaded_.erase(id);
}

// ---- skipped and lost records

// Workers may reject thousands of records in a second, so each line sums up, and names one partition.
void ShareQueue::log_losses() {
  const TopicTablePtr topics = environment_.topics();
  const auto name_of_partition = [&topics](const Loaded& partition) {
    const TopicTable::Partition* found = topics->find(partition.id);
    return found == nullptr ? "a deleted topic"
                            : "partition " + std::to_string(found->index) + " of " + found->topic->name;
  };
  state::ShareTotals sum;
  const Loaded* skipping = nullptr;
  const Loaded* losing = nullptr;
  for (const PartitionId id : std::exchange(unlogged_, {})) {
    Loaded& partition = loaded_.at(id);
    const state::ShareTotals before = std::exchange(partition.logged, partition.records.totals());
    sum.skipped += partition.logged.skipped - before.skipped;
    sum.lost += partition.logged.lost - before.lost;
    if (partition.logged.skipped > before.skipped) skipping = &partition;
    if (partition.logged.lost > before.lost) losing = &partition;
  }
  const std::string group = "the share group " + printable(stored_.name());
  const auto counted = [](std::uint64_t count, const std::string& kind) {
    return std::to_string(count) + " " + kind + (count == 1 ? " record" : " records");
  };
  if (skipping != nullptr) {
    const std::string why = letters_.take_why_skipped();
    host_.warn(group + " has skipped " + counted(sum.skipped, "failed") + ", the last at offset " +
               std::to_string(skipping->records.last_skipped()) + " in " + name_of_partition(*skipping) +
               ": " + (why.empty() ? "the group has no dead-letter topic" : why));
  }
  if (losing != nullptr) {
    host_.warn(group + " has lost " + counted(sum.lost, "unfinished") +
               " to retention or a deletion, the last in " + name_of_partition(*losing));
  }
}

// ---- what operators see

bool ShareQueue::are_overruns_recent() const {
  const std::uint64_t kept_ms = overruns_kept_ms + static_cast<std::uint64_t>(settings_.lock_ms);
  return overruns_.count > 0 && environment_.now < overruns_.last_at + kept_ms;
}

// One pause of a worker ends all its locks within the duration of a lock.
std::uint64_t ShareQueue::expiring_locks() const {
  const bool recurs = std::cmp_greater_equal(overruns_.last_at - overruns_.first_at, settings_.lock_ms);
  return recurs && are_overruns_recent() ? overruns_.count : 0;
}

std::map<PartitionId, state::LockCount> ShareQueue::locked_records() const {
  std::map<PartitionId, state::LockCount> counts;
  for (const auto& [id, partition] : loaded_) {
    if (partition.records.locked() > 0) counts.emplace_hint(counts.end(), id, partition.records.lock_count());
  }
  return counts;
}

std::vector<service::UnfinishedJob> ShareQueue::unfinished_jobs() const {
  // The search ends after this many records, which only an idle group with many full windows has (CA1).
  constexpr std::size_t examined_max = 500'000;
  std::vector<service::UnfinishedJob> jobs;
  std::size_t examined = 0;
  for (const auto& [id, partition] : loaded_) {
    const std::size_t count = std::min(listed_jobs_of_partition_max, listed_jobs_max - jobs.size());
    if (count == 0 || examined > examined_max) break;
    examined += partition.counted_records;
    for (const auto& record : partition.records.pending(environment_.now, count))
      jobs.push_back({id, record.offset, record.is_locked, record.attempts + 1U, record.age_ms});
  }
  return jobs;
}

}  // namespace bellwether::kafka
