#include "node/reading/partition_reads.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <limits>
#include <utility>
#include <variant>

#include "base/step_name.hpp"
#include "protocol/limits.hpp"

namespace bellwether::node {
namespace {

std::unexpected<ErrorAnswer> reads_no_more() {
  return std::unexpected(refusal(ErrorCode::leaving, "this member stops", "read from another member"));
}

bool is_unreadable(const storage::WantedPartition& want) {
  return want.state == storage::WantedPartition::State::unreadable;
}

storage::BatchPicker::Limits picker_limits(const service::ReadLimits& limits, std::size_t bytes_max) {
  return {.bytes_max = bytes_max, .batches_max = limits.batches_max, .wants_runs = limits.wants_runs};
}

std::size_t bytes_of_batches(const std::vector<StoredBatch>& batches) {
  std::size_t bytes = 0;
  for (const StoredBatch& batch : batches) bytes += batch.bytes.size();
  return bytes;
}

// Returns the position of the batch's partition in the request.
std::size_t request_of(const StoredBatch& batch, storage::BatchPicker& picker) {
  return std::ranges::lower_bound(picker.wants(), batch.part, {}, &storage::WantedPartition::partition)
      ->request;
}

}  // namespace

PartitionReads::PartitionReads(asio::io_context& io, Engine& engine,
                               const transport::ConnectionLimits& limits)
    : io_(io),
      engine_(engine),
      waiters_(std::make_shared<PartitionWaiters>(io, [this]() -> const state::Topics& { return topics(); })),
      disk_budget_(std::make_shared<ReadBudget>(io, limits.bytes_for(transport::MemoryShare::disk_reads))),
      cache_budget_(std::make_shared<ReadBudget>(io, limits.bytes_for(transport::MemoryShare::cache_reads))),
      little_bytes_(limits.output_bytes_pause_min) {}

void PartitionReads::end() {
  is_ending_ = true;
  waiters_->wake_all();
  disk_budget_->wake_all();
  cache_budget_->wake_all();
}

void PartitionReads::on_decided(const Entry& entry) {
  const auto* batch = std::get_if<Batch>(&entry.content);
  if (batch == nullptr || !batch->step) return waiters_->on_decided(entry);
  last_read_ = {};
  oldest_.erase(batch->step->partition);
}

void PartitionReads::on_installed() {
  last_read_ = {};
  oldest_.clear();
  waiters_->wake_all();
}

std::optional<service::PartitionBounds> PartitionReads::span(PartitionId partition) const {
  const state::Partition* const found = topics().find(partition);
  return found == nullptr ? std::nullopt : std::optional(span_of(*found));
}

service::PartitionBounds PartitionReads::span_of(const state::Partition& partition) const {
  const Offset first = partition.first_kept([this](PartitionId id) { return engine_.first_offset(id); });
  // A consumer that rests before a gap has missed nothing when retention passes the gap.
  service::PartitionBounds bounds{.first = partition.gaps.lowest(first), .end_offset = partition.next};
  if (partition.held_from) bounds.held_from = std::max(first, *partition.held_from);
  return bounds;
}

Subscription PartitionReads::wait(const std::vector<service::ReadPosition>& partitions,
                                  std::function<void()> woken) {
  auto waiter = waiters_->add(partitions, std::move(woken));
  if (is_ending_) waiters_->wake_all();
  return waiter;
}

// Within a step, committed messages may be neither in the cache nor on the disk, and a search would take them
// for a gap. So it waits for the end of the step. Only a stopped engine does not catch up by then.
void PartitionReads::after_step(std::function<void()> again) {
  asio::post(io_,
             [this, alive = std::weak_ptr(waiters_), again = std::move(again), name = StepName::current()] {
               if (alive.expired()) return;
               name.begin();
               if (!engine_.is_cache_current()) end();
               again();
             });
}

void PartitionReads::search(std::vector<storage::WantedPartition> wants,
                            const storage::BatchPicker::Limits& limits, OnPicked done) {
  const auto search = std::make_shared<PartitionSearch>(io_, engine_, std::move(wants), limits);
  const auto kept = searches_.insert(searches_.end(), search);
  search->start([this, kept, done = std::move(done)](storage::BatchPicker& picker) {
    searches_.erase(kept);
    done(picker);
  });
}

void PartitionReads::search_and_filter(std::vector<storage::WantedPartition> wants,
                                       AbortSearch::Filters filters,
                                       const storage::BatchPicker::Limits& limits, OnPicked done) {
  if (filters.empty()) return search(std::move(wants), limits, std::move(done));
  search(std::move(wants), limits,
         [this, filters = std::move(filters), done = std::move(done)](storage::BatchPicker& batches) mutable {
           search_aborts(std::make_shared<AbortSearch>(std::move(batches), std::move(filters)),
                         std::move(done));
         });
}

// Each round has a step of its own (CA1). The check of RT10 follows the last one, so a list that was trimmed or
// compacted away in the meantime does not count as damage.
void PartitionReads::search_aborts(const std::shared_ptr<AbortSearch>& aborts, OnPicked done) {
  if (aborts->is_done()) return done(aborts->finish());
  after_step([this, aborts, done = std::move(done)]() mutable {
    search(aborts->next_round(), AbortSearch::round_limits,
           [this, aborts, done = std::move(done)](storage::BatchPicker& items) mutable {
             aborts->take(items);
             search_aborts(aborts, std::move(done));
           });
  });
}

void PartitionReads::read(std::vector<service::ReadPosition> partitions, const service::ReadLimits& limits,
                          OnRead done) {
  // The remembered result is so small that it needs no lease.
  const auto kept = partitions.size() == 1 && !is_ending_ ? span(partitions.front().partition) : std::nullopt;
  if (const auto* same = kept ? last_read_.find(partitions.front(), limits, *kept) : nullptr)
    return done(*same);
  admit({.partitions = std::move(partitions), .limits = limits, .done = std::move(done)});
}

void PartitionReads::admit(Request request) {
  if (is_ending_) return request.done(reads_no_more());
  if (!engine_.is_cache_current())
    return after_step([this, request = std::move(request)] { admit(request); });
  Plan plan = plan_of(request.partitions);
  if (!plan.wants.empty()) {
    ReadBudget& budget = plan.needs_disk ? *disk_budget_ : *cache_budget_;
    const bool is_follow_up = request.limits.is_follow_up;
    const bool is_next = request.has_waited || is_follow_up || !budget.has_waiters();
    if (is_next && budget.has_room()) return read_within(budget, std::move(request), std::move(plan));
    if (!is_follow_up && !plan.needs_disk) return read_little_or_wait(std::move(request), std::move(plan));
    if (!is_follow_up) return wait_for(budget, std::move(request));
  }
  request.done(service::ReadResult{.batches = {}, .partitions = std::move(plan.partitions), .damage = {}});
}

PartitionReads::Plan PartitionReads::plan_of(const std::vector<service::ReadPosition>& partitions) const {
  Plan plan;
  plan.partitions.reserve(partitions.size());
  plan.ranges.resize(partitions.size());
  for (const service::ReadPosition& from : partitions) {
    const std::size_t at = plan.partitions.size();
    const state::Partition* const partition = topics().find(from.partition);
    const auto kept = partition == nullptr ? service::PartitionBounds{} : span_of(*partition);
    const service::ReadError error = partition == nullptr       ? service::ReadError::unknown
                                     : from.offset < kept.first ? service::ReadError::dropped
                                                                : service::ReadError::none;
    plan.partitions.push_back({.error = error, .bounds = kept, .next = from.offset});
    if (error != service::ReadError::none || from.offset >= kept.end(from.isolation)) continue;
    auto& [id, first, end] = plan.ranges[at] = partition->range_at(from.offset);
    end = std::min(end, kept.end(from.isolation));
    if (first < partition->aborts_end && id == partition->id &&
        from.isolation == service::Isolation::committed)
      plan.filters.emplace(id, partition->aborts_end);
    if (plan.wants.empty()) plan.wants.reserve(partitions.size() - at);
    plan.wants.push_back({.partition = id,
                          .offset = first,
                          .until = end,
                          .bytes_left = from.bytes_max,
                          .request = at,
                          .timestamps = from.timestamps});
    plan.needs_disk = plan.needs_disk || first < engine_.cache().first_offset(id).value_or(end);
  }
  return plan;
}

void PartitionReads::read_within(ReadBudget& budget, Request request, Plan plan) {
  auto lease = budget.begin_read(request.limits.bytes_max);
  const auto limits = picker_limits(request.limits, lease->bytes());
  auto wants = std::exchange(plan.wants, {});
  auto filters = std::exchange(plan.filters, {});
  auto on_picked = [this, &budget, lease = std::move(lease), plan = std::move(plan),
                    request = std::move(request)](storage::BatchPicker& picker) mutable {
    auto read = finish_read(request, std::move(plan), picker);
    // Omitted batches count, because they may share their buffers with the others.
    lease->resize(read && !read->batches.empty() ? picker.bytes() : 0);
    budget.end_read();
    request.has_waited = true;
    if (!read) return admit(std::move(request));
    if (read->partitions.size() == 1 && lease->bytes() <= little_bytes_)
      last_read_.remember(request.partitions.front(), picker.limits().wants_runs, *read, lease->bytes());
    read->lease = std::move(lease);
    request.done(*std::move(read));
  };
  search_and_filter(std::move(wants), std::move(filters), limits, std::move(on_picked));
}

// A read from the cache is cheap, so it is tried even if the budget is full. Then slow clients do not delay a
// consumer that only needs the newest messages.
void PartitionReads::read_little_or_wait(Request request, Plan plan) {
  const auto limits = picker_limits(request.limits, std::min(request.limits.bytes_max, little_bytes_));
  auto wants = std::exchange(plan.wants, {});
  auto filters = std::exchange(plan.filters, {});
  search_and_filter(
      std::move(wants), std::move(filters), limits,
      [this, request = std::move(request), plan = std::move(plan)](storage::BatchPicker& picker) mutable {
        auto read = finish_read(request, std::move(plan), picker);
        if (!read) return admit(std::move(request));
        if (bytes_of_batches(read->batches) <= little_bytes_) return request.done(*std::move(read));
        wait_for(*cache_budget_, std::move(request));
      });
}

void PartitionReads::wait_for(ReadBudget& budget, Request request) {
  if (is_ending_) return request.done(reads_no_more());
  const auto now = ReadBudget::Clock::now();
  const auto until = request.limits.wait_until;
  if (now >= until)
    return request.done(service::ReadResult{
        .batches = {}, .partitions = plan_of(request.partitions).partitions, .damage = {}});
  const auto since = request.limits.waits_since.value_or(now);
  request.limits.waits_since = since;
  request.has_waited = true;
  auto is_gone = request.limits.is_gone;
  auto on_turn = [this, request = std::move(request)]() mutable { admit(std::move(request)); };
  budget.wait({StepName::current().bind(std::move(on_turn)), std::move(is_gone), until}, since);
}

// A partition may have been trimmed, removed or compacted during the disk read. Storage may then have skipped
// some of its batches, so none of them is returned (RT10).
std::optional<service::ReadResult> PartitionReads::finish_read(const Request& request, Plan plan,
                                                               storage::BatchPicker& picker) const {
  std::vector<PartitionId> lost;
  bool has_copies = false;
  bool is_overtaken = false;
  for (const storage::WantedPartition& want : picker.wants()) {
    service::PartitionResult& read = plan.partitions[want.request];
    const state::Partition* const partition = topics().find(request.partitions[want.request].partition);
    read.bounds = partition == nullptr ? service::PartitionBounds{} : span_of(*partition);
    if (partition == nullptr || read.next < read.bounds.first) {
      read.error = partition != nullptr ? service::ReadError::dropped : service::ReadError::unknown;
      lost.push_back(want.partition);
      continue;
    }
    const state::StoredRange& planned = plan.ranges[want.request];
    if (const auto now = partition->range_at(read.next); now.id != planned.id || now.first != planned.first) {
      is_overtaken = true;
      lost.push_back(want.partition);
      continue;
    }
    has_copies = has_copies || want.partition != partition->id;
    read.error = is_unreadable(want) ? service::ReadError::unreadable : service::ReadError::none;
    // Fetch would pass a bare gap by an empty batch, on which several clients fail (RT17). So a gap is passed
    // together with the batch after it, if there is one.
    if (want.has_batch || want.offset >= planned.end) read.next = want.offset;
  }
  std::vector<StoredBatch>& batches = picker.batches();
  if (!lost.empty())
    std::erase_if(batches,
                  [&lost](const StoredBatch& batch) { return std::ranges::binary_search(lost, batch.part); });
  if (is_overtaken && batches.empty()) return std::nullopt;
  if (has_copies) {
    for (StoredBatch& batch : batches) batch.part = request.partitions[request_of(batch, picker)].partition;
  }
  return service::ReadResult{
      .batches = std::move(batches), .partitions = std::move(plan.partitions), .damage = picker.damage()};
}

void PartitionReads::find_times(std::vector<service::TimeLookup> partitions, OnTimes done) {
  if (is_ending_) return done(reads_no_more());
  if (!engine_.is_cache_current()) {
    return after_step(
        [this, partitions = std::move(partitions), done = std::move(done)] { find_times(partitions, done); });
  }
  std::vector<service::OffsetAndTime> times;
  times.reserve(partitions.size());
  std::vector<storage::WantedPartition> wants;
  for (const auto& [partition, time_ms, from, until_ms] : partitions) {
    service::OffsetAndTime& time = times.emplace_back();
    const auto kept = span(partition);
    if (!kept) {
      time.error = service::ReadError::unknown;
      continue;
    }
    const auto oldest = from == 0 && until_ms == UINT64_MAX ? oldest_.find(partition) : oldest_.end();
    if (oldest != oldest_.end() && oldest->second.first == kept->first && oldest->second.time_ms >= time_ms) {
      time.offset = oldest->second.offset;
      time.time_ms = oldest->second.time_ms;
      continue;
    }
    const auto [id, first, end] = topics().find(partition)->range_at(std::max(kept->first, from), time_ms);
    time.offset = end;
    wants.push_back({.partition = id,
                     .offset = first,
                     .until = end,
                     .since_ms = time_ms,
                     .request = times.size() - 1,
                     .until_ms = until_ms});
  }
  constexpr std::size_t any = std::numeric_limits<std::size_t>::max();
  search(std::move(wants), {.bytes_max = any, .batches_max = any, .wants_bytes = false},
         [this, partitions = std::move(partitions), times = std::move(times),
          done = std::move(done)](storage::BatchPicker& picker) mutable {
           auto found = finish_times(partitions, std::move(times), picker);
           found ? done(*std::move(found)) : find_times(std::move(partitions), std::move(done));
         });
}

// Each partition has at most one batch, because its want has no bytes left. A pass that has copied only older
// batches meanwhile does no harm, so a long search ends although the cursor moves all the time.
std::optional<std::vector<service::OffsetAndTime>> PartitionReads::finish_times(
    const std::vector<service::TimeLookup>& partitions, std::vector<service::OffsetAndTime> times,
    storage::BatchPicker& picker) {
  for (const storage::WantedPartition& want : picker.wants()) {
    const state::Partition* const partition = topics().find(partitions[want.request].partition);
    if (partition != nullptr &&
        partition->range_at(std::max(span_of(*partition).first, partitions[want.request].from), want.since_ms)
                .id != want.partition)
      return std::nullopt;
    if (is_unreadable(want)) times[want.request].error = service::ReadError::unreadable;
  }
  // Removed partitions are erased here, many at a time.
  if (oldest_.size() > 2 * limits::parts_max)
    std::erase_if(oldest_, [this](const auto& known) { return topics().find(known.first) == nullptr; });
  for (const StoredBatch& batch : picker.batches()) {
    const std::size_t at = request_of(batch, picker);
    const auto [partition, since_ms, from, until_ms] = partitions[at];
    const Offset first = span(partition).value_or(service::PartitionBounds{}).first;
    service::OffsetAndTime& time = times[at];
    time.offset = std::max(batch.offset, first);
    time.time_ms = batch.time_ms;
    const bool takes_any = since_ms == 0 && from == 0 && until_ms == UINT64_MAX;
    const bool is_oldest = first < batch.next() && (takes_any || batch.offset <= first);
    if (is_oldest) oldest_[partition] = {.first = first, .offset = time.offset, .time_ms = batch.time_ms};
  }
  return times;
}

}  // namespace bellwether::node
