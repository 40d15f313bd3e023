#include "node/reading/partition_reads.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <limits>
#include <utility>
#include <variant>

#include "base/step_name.hpp"
#include "node/report/refusals.hpp"
#include "protocol/limits.hpp"

namespace bellwether::node {
namespace {

tl::unexpected<ErrorAnswer> reads_no_more() {
  return tl::unexpected(refusal(ErrorCode::leaving, "this member stops", "read from another member"));
}

bool is_unreadable(const storage::WantedPartition& want) {
  return want.state == storage::WantedPartition::State::unreadable;
}

storage::BatchPicker::Limits picker_limits(const service::ReadLimits& limits, std::size_t bytes_max) {
  return {.bytes_max = bytes_max, .groups_max = limits.groups_max, .wants_runs = limits.wants_runs};
}

std::size_t bytes_of_groups(const std::vector<StoredBatch>& groups) {
  std::size_t bytes = 0;
  for (const StoredBatch& group : groups) bytes += group.bytes.size();
  return bytes;
}

// Returns the position of the batch's partition in the request.
std::size_t request_of(const StoredBatch& group, storage::BatchPicker& picker) {
  return std::ranges::lower_bound(picker.wants(), group.part, {}, &storage::WantedPartition::part)->request;
}

}  // namespace

PartitionReads::PartitionReads(asio::io_context& io, Engine& engine,
                               const transport::ConnectionLimits& limits)
    : io_(io),
      engine_(engine),
      waiters_(std::make_shared<PartitionWaiters>(io, [this]() -> const state::Topics& { return logs(); })),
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

std::optional<service::PartitionBounds> PartitionReads::span(PartitionId part) const {
  const state::Partition* const found = logs().find(part);
  return found == nullptr ? std::nullopt : std::optional(span_of(*found));
}

service::PartitionBounds PartitionReads::span_of(const state::Partition& part) const {
  const Offset first = part.first_kept([this](PartitionId id) { return engine_.first_offset(id); });
  // A consumer that rests before a gap has missed nothing when retention passes the gap.
  service::PartitionBounds span{.first = part.gaps.lowest(first), .next = part.next};
  if (part.held_from) span.held_from = std::max(first, *part.held_from);
  return span;
}

Subscription PartitionReads::wait(const std::vector<service::ReadPosition>& parts, std::function<void()> woken) {
  auto waiter = waiters_->add(parts, std::move(woken));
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

void PartitionReads::search(std::vector<storage::WantedPartition> wants, const storage::BatchPicker::Limits& limits,
                            OnPicked done) {
  const auto search = std::make_shared<PartitionSearch>(io_, engine_, std::move(wants), limits);
  const auto kept = searches_.insert(searches_.end(), search);
  search->start([this, kept, done = std::move(done)](storage::BatchPicker& picker) {
    searches_.erase(kept);
    done(picker);
  });
}

void PartitionReads::search_and_filter(std::vector<storage::WantedPartition> wants, AbortSearch::Filters filters,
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

void PartitionReads::read(std::vector<service::ReadPosition> parts, const service::ReadLimits& limits,
                          OnRead done) {
  // The remembered result is so small that it needs no lease.
  const auto kept = parts.size() == 1 && !is_ending_ ? span(parts.front().part) : std::nullopt;
  if (const auto* same = kept ? last_read_.find(parts.front(), limits, *kept) : nullptr) return done(*same);
  admit({.parts = std::move(parts), .limits = limits, .done = std::move(done)});
}

void PartitionReads::admit(Request request) {
  if (is_ending_) return request.done(reads_no_more());
  if (!engine_.is_cache_current())
    return after_step([this, request = std::move(request)] { admit(request); });
  Plan plan = plan_of(request.parts);
  if (!plan.wants.empty()) {
    ReadBudget& budget = plan.needs_disk ? *disk_budget_ : *cache_budget_;
    const bool is_follow_up = request.limits.is_follow_up;
    const bool is_next = request.has_waited || is_follow_up || !budget.has_waiters();
    if (is_next && budget.has_room()) return read_within(budget, std::move(request), std::move(plan));
    if (!is_follow_up && !plan.needs_disk) return read_little_or_wait(std::move(request), std::move(plan));
    if (!is_follow_up) return wait_for(budget, std::move(request));
  }
  request.done(service::ReadResult{.groups = {}, .parts = std::move(plan.parts), .damage = {}});
}

PartitionReads::Plan PartitionReads::plan_of(const std::vector<service::ReadPosition>& parts) const {
  Plan plan;
  plan.parts.reserve(parts.size());
  plan.ranges.resize(parts.size());
  for (const service::ReadPosition& from : parts) {
    const std::size_t at = plan.parts.size();
    const state::Partition* const part = logs().find(from.part);
    const service::PartitionBounds kept = part == nullptr ? service::PartitionBounds{} : span_of(*part);
    const service::ReadError fault = part == nullptr            ? service::ReadError::unknown
                                     : from.offset < kept.first ? service::ReadError::dropped
                                                                : service::ReadError::none;
    plan.parts.push_back({.fault = fault, .span = kept, .next = from.offset});
    if (fault != service::ReadError::none || from.offset >= kept.end(from.isolation)) continue;
    auto& [id, first, end] = plan.ranges[at] = part->range_at(from.offset);
    end = std::min(end, kept.end(from.isolation));
    if (first < part->aborts_end && id == part->id && from.isolation == service::Isolation::committed)
      plan.filters.emplace(id, part->aborts_end);
    if (plan.wants.empty()) plan.wants.reserve(parts.size() - at);
    plan.wants.push_back(
        {.part = id, .offset = first, .until = end, .bytes_left = from.bytes_max, .request = at});
    plan.needs_disk = plan.needs_disk || first < engine_.cache().first_offset(id).value_or(end);
  }
  return plan;
}

void PartitionReads::read_within(ReadBudget& budget, Request request, Plan plan) {
  auto lease = budget.begin_read(request.limits.bytes_max);
  const auto limits = picker_limits(request.limits, lease->bytes());
  auto wants = std::exchange(plan.wants, {});
  auto filters = std::exchange(plan.filters, {});
  search_and_filter(std::move(wants), std::move(filters), limits,
                    [this, &budget, lease = std::move(lease), plan = std::move(plan),
                     request = std::move(request)](storage::BatchPicker& picker) mutable {
                      auto read = finish_read(request, std::move(plan), picker);
                      // Omitted batches count, because they may share their buffers with the others.
                      lease->resize(read && !read->groups.empty() ? picker.bytes() : 0);
                      budget.end_read();
                      request.has_waited = true;
                      if (!read) return admit(std::move(request));
                      if (read->parts.size() == 1 && lease->bytes() <= little_bytes_)
                        last_read_.remember(request.parts.front(), picker.limits().wants_runs, *read,
                                            lease->bytes());
                      read->lease = std::move(lease);
                      request.done(*std::move(read));
                    });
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
        if (bytes_of_groups(read->groups) <= little_bytes_) return request.done(*std::move(read));
        wait_for(*cache_budget_, std::move(request));
      });
}

void PartitionReads::wait_for(ReadBudget& budget, Request request) {
  if (is_ending_) return request.done(reads_no_more());
  const auto now = ReadBudget::Clock::now();
  const auto until = request.limits.wait_until;
  if (now >= until)
    return request.done(
        service::ReadResult{.groups = {}, .parts = plan_of(request.parts).parts, .damage = {}});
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
    service::PartitionResult& read = plan.parts[want.request];
    const state::Partition* const part = logs().find(request.parts[want.request].part);
    read.span = part == nullptr ? service::PartitionBounds{} : span_of(*part);
    if (part == nullptr || read.next < read.span.first) {
      read.fault = part != nullptr ? service::ReadError::dropped : service::ReadError::unknown;
      lost.push_back(want.part);
      continue;
    }
    const state::StoredRange& planned = plan.ranges[want.request];
    if (const auto now = part->range_at(read.next); now.id != planned.id || now.first != planned.first) {
      is_overtaken = true;
      lost.push_back(want.part);
      continue;
    }
    has_copies = has_copies || want.part != part->id;
    read.fault = is_unreadable(want) ? service::ReadError::unreadable : service::ReadError::none;
    // Fetch would pass a bare gap by an empty batch, on which several clients fail (RT17). So a gap is passed
    // together with the batch after it, if there is one.
    if (want.has_group || want.offset >= planned.end) read.next = want.offset;
  }
  std::vector<StoredBatch>& groups = picker.groups();
  if (!lost.empty())
    std::erase_if(groups,
                  [&lost](const StoredBatch& group) { return std::ranges::binary_search(lost, group.part); });
  if (is_overtaken && groups.empty()) return std::nullopt;
  if (has_copies) {
    for (StoredBatch& group : groups) group.part = request.parts[request_of(group, picker)].part;
  }
  return service::ReadResult{
      .groups = std::move(groups), .parts = std::move(plan.parts), .damage = picker.damage()};
}

void PartitionReads::find_times(std::vector<service::TimeLookup> parts, OnTimes done) {
  if (is_ending_) return done(reads_no_more());
  if (!engine_.is_cache_current()) {
    return after_step([this, parts = std::move(parts), done = std::move(done)] { find_times(parts, done); });
  }
  std::vector<service::OffsetAndTime> times;
  times.reserve(parts.size());
  std::vector<storage::WantedPartition> wants;
  for (const auto& [part, time_ms, from, until_ms] : parts) {
    service::OffsetAndTime& time = times.emplace_back();
    const auto kept = span(part);
    if (!kept) {
      time.fault = service::ReadError::unknown;
      continue;
    }
    const auto oldest = from == 0 && until_ms == UINT64_MAX ? oldest_.find(part) : oldest_.end();
    if (oldest != oldest_.end() && oldest->second.first == kept->first && oldest->second.time_ms >= time_ms) {
      time.offset = oldest->second.offset;
      time.time_ms = oldest->second.time_ms;
      continue;
    }
    const auto [id, first, end] = logs().find(part)->range_at(std::max(kept->first, from), time_ms);
    time.offset = end;
    wants.push_back({.part = id,
                     .offset = first,
                     .until = end,
                     .since_ms = time_ms,
                     .request = times.size() - 1,
                     .until_ms = until_ms});
  }
  constexpr std::size_t any = std::numeric_limits<std::size_t>::max();
  search(std::move(wants), {.bytes_max = any, .groups_max = any, .wants_bytes = false},
         [this, parts = std::move(parts), times = std::move(times),
          done = std::move(done)](storage::BatchPicker& picker) mutable {
           auto found = finish_times(parts, std::move(times), picker);
           found ? done(*std::move(found)) : find_times(std::move(parts), std::move(done));
         });
}

// Each partition has at most one batch, because its want has no bytes left. A pass that has copied only older
// batches meanwhile does no harm, so a long search ends although the cursor moves all the time.
std::optional<std::vector<service::OffsetAndTime>> PartitionReads::finish_times(
    const std::vector<service::TimeLookup>& parts, std::vector<service::OffsetAndTime> times,
    storage::BatchPicker& picker) {
  for (const storage::WantedPartition& want : picker.wants()) {
    const state::Partition* const part = logs().find(parts[want.request].part);
    if (part != nullptr &&
        part->range_at(std::max(span_of(*part).first, parts[want.request].from), want.since_ms).id !=
            want.part)
      return std::nullopt;
    if (is_unreadable(want)) times[want.request].fault = service::ReadError::unreadable;
  }
  // Removed partitions are erased here, many at a time.
  if (oldest_.size() > 2 * limits::parts_max)
    std::erase_if(oldest_, [this](const auto& known) { return logs().find(known.first) == nullptr; });
  for (const StoredBatch& group : picker.groups()) {
    const std::size_t at = request_of(group, picker);
    const auto [part, since_ms, from, until_ms] = parts[at];
    const Offset first = span(part).value_or(service::PartitionBounds{}).first;
    service::OffsetAndTime& time = times[at];
    time.offset = std::max(group.offset, first);
    time.time_ms = group.time_ms;
    const bool takes_any = since_ms == 0 && from == 0 && until_ms == UINT64_MAX;
    const bool is_oldest = first < group.next() && (takes_any || group.offset <= first);
    if (is_oldest) oldest_[part] = {.first = first, .offset = time.offset, .time_ms = group.time_ms};
  }
  return times;
}

}  // namespace bellwether::node
