// These are the parts of ShareQueue that give waiting fetches their partitions (QU7, PA1 to PA3).
#include <algorithm>

#include "api/kafka/share/share_queue.hpp"

namespace bellwether::kafka {
namespace {

constexpr std::size_t share_read_bytes_min = std::size_t{32} * 1024;

}  // namespace

std::uint64_t ShareQueue::wait(Waiter waiter) {
  waiters_.emplace_hint(waiters_.end(), ++last_waiter_, std::move(waiter));
  needs_dispatch_ = true;
  return last_waiter_;
}

void ShareQueue::end_wait(std::uint64_t fetch) {
  const auto found = waiters_.find(fetch);
  if (found == waiters_.end()) return;
  found->second.may_wait = false;
  needs_dispatch_ = true;
}

std::uint32_t ShareQueue::allowance(LockOwner owner) const {
  if (draining_.contains(owner) && ledger_.holds_any(owner)) return 0;
  return ledger_.allowance(owner, settings_.worker_locks_max);
}

// If nothing is available, the partition is made ready again when that may have changed.
SharePartition::Available ShareQueue::examine(Loaded& partition, std::uint32_t wanted) {
  const PartitionId id = partition.id;
  const auto bounds = follow_deletions(partition);
  if (!bounds) return swept_.insert(id), SharePartition::Available();
  after_change(partition);
  const bool rests = is_delayed(partition.delayed_append_ms);
  const Offset end = std::min(bounds->end(isolation()), rests ? partition.delayed_offset : UINT64_MAX);
  const Offset limit = partition.records.delivery_limit();
  if (end > limit) full_window_until_ = environment_.deadline_in(0);
  const bool may_grow = window_records_ < limits::share_group_window_records_max &&
                        environment_.share_window_records < limits::share_window_records_max;
  if (!may_grow || rests) swept_.insert(id);
  const Offset allowed_end = may_grow ? end : std::min(end, partition.records.window_end());
  partition.records.unblock();
  partition.records.plan_repeats(allowed_end);
  const auto available = partition.records.available(allowed_end, wanted);
  if (available.count == 0 && !rests && end < limit) {
    partition.growth =
        host_.when_grown(stored_.name(), {.partition = id, .offset = end, .isolation = isolation()},
                         lifetime_.guard([this, &partition] {
                           make_ready(partition);
                           if (!host_.bounds(partition.id)) swept_.insert(partition.id);
                         }));
  }
  return available;
}

// Claims only as many partitions as the fetch needs, so that other fetches can read the rest meanwhile.
ShareQueue::Claim ShareQueue::claim_among(std::span<const PartitionId> partitions, std::uint64_t& seen_turn,
                                          std::uint32_t wanted, std::size_t& cost) {
  Claim claim;
  for (auto next = ready_.upper_bound(seen_turn); next != ready_.end() && wanted > 0 &&
                                                  claim.size() < claimed_partitions_max &&
                                                  ++cost < dispatch_cost_max;) {
    const auto current = next++;
    seen_turn = current->first;
    if (!std::ranges::binary_search(partitions, current->second)) continue;
    Loaded& partition = load(current->second);
    if (partition.is_read_alone && !claim.empty()) break;
    ready_.erase(current);
    cost += examination_cost;
    const auto [first, count, stretch, needs_keys] = examine(partition, wanted);
    partition.needs_keys = needs_keys;
    partition.turn = count == 0 ? Turn::idle : Turn::claimed;
    if (count == 0) continue;
    claimed_.insert(partition.id);
    // Locked and done records may lie between the available ones, and have to be read as well.
    const std::size_t bytes = stretch * partition.record_bytes;
    claim.push_back({partition.id, first, bytes + share_read_bytes_min, isolation()});
    wanted -= partition.is_read_alone ? wanted : std::min(count, wanted);
  }
  return claim;
}

// A claimed partition may have more records than its reader takes, so no later rank is served meanwhile (PA3).
ShareQueue::Claim ShareQueue::claim_for(Waiter& waiter, std::size_t& cost) {
  const std::uint32_t wanted = std::min({waiter.records_max, allowance(waiter.owner), deliverable()});
  if (waiter.ranks.empty()) return claim_among(waiter.partitions, waiter.seen_turn, wanted, cost);
  for (auto& [partitions, seen_turn] : waiter.ranks) {
    Claim claim = claim_among(partitions, seen_turn, wanted, cost);
    if (!claim.empty() || cost >= dispatch_cost_max || has_claimed(partitions, cost)) return claim;
  }
  return {};
}

bool ShareQueue::has_claimed(std::span<const PartitionId> partitions, std::size_t& cost) const {
  return std::ranges::any_of(
      claimed_, [&](PartitionId id) { return ++cost, std::ranges::binary_search(partitions, id); });
}

// An HTTP worker takes an empty response for an empty queue, so it waits for the partitions that others are reading.
bool ShareQueue::awaits_other_read(const Waiter& waiter, std::size_t& cost) const {
  return is_http_worker(waiter.owner) && !writes_.lacks_space() && has_claimed(waiter.partitions, cost);
}

void ShareQueue::end_claim(Loaded& partition) {
  partition.turn = Turn::idle;
  claimed_.erase(partition.id);
  needs_dispatch_ = !waiters_.empty();
}

void ShareQueue::dispatch() {
  std::size_t cost = 0;
  for (auto next = waiters_.begin(); next != waiters_.end();) {
    const auto current = next++;
    Claim claim = writes_.lacks_space() ? Claim() : claim_for(current->second, cost);
    if (claim.empty() && cost >= dispatch_cost_max) return;
    if (claim.empty() && (current->second.may_wait || awaits_other_read(current->second, cost))) continue;
    environment_.defer(std::move(current->second.on_claim), std::move(claim));
    waiters_.erase(current);
  }
  needs_dispatch_ = false;
}

// ---- the rate

void ShareQueue::grow_credit() {
  const bool was_spent = credit_.jobs() == 0;
  credit_.grow(environment_.now);
  if (was_spent && credit_.jobs() > 0) needs_dispatch_ = !waiters_.empty();
}

// Otherwise each failed write and each reset would give the group another job of credit.
void ShareQueue::remember_credit() {
  auto& times = environment_.credit_whole_at;
  if (credit_.jobs() > 0) return;
  std::erase_if(times, [this](const auto& entry) { return entry.second <= environment_.now; });
  if (times.size() < limits::share_dropped_credits_max) times[stored_.name()] = credit_.whole_at();
}

}  // namespace bellwether::kafka
