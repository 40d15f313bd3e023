#include "api/kafka/fetch/scanned_times.hpp"

#include <algorithm>
#include <iterator>

#include "protocol/limits.hpp"

namespace bellwether::kafka {
namespace {

// This covers a partition's nodes in the map and in the set, and the allocator's headers.
constexpr std::size_t scanned_partition_overhead_bytes = 160;
constexpr std::size_t scanned_partitions_max = 2 * bellwether::limits::parts_max;
// Over the limit, the largest partition thus has enough steps to merge some.
static_assert(scanned_times_bytes_max / scanned_partitions_max > scanned_partition_overhead_bytes + 200);

}  // namespace

void ScannedTimes::add(PartitionId partition, const Range& range) {
  if (range.first >= range.next) return;
  // Only deleted partitions can make the map this large, and they leave it in no other way.
  if (partitions_.size() >= scanned_partitions_max && !partitions_.contains(partition)) clear();
  Partition& known = partitions_[partition];
  std::vector<Step>& steps = known.steps;
  const auto begin = std::ranges::lower_bound(steps, range.first, {}, &Step::first);
  const auto end = std::ranges::upper_bound(steps, range.next, {}, &Step::first);
  const Step after{range.next, std::prev(end)->bound_ms};
  auto at = steps.erase(begin, end);
  if (after.bound_ms != range.bound_ms) at = steps.insert(at, after);
  if (at == steps.begin() || std::prev(at)->bound_ms != range.bound_ms)
    steps.insert(at, {range.first, range.bound_ms});
  if (steps.size() >= partition_steps_max) merge_short_steps(steps);
  recount(partition, known);
  while (bytes_ > scanned_times_bytes_max) {
    const PartitionId id = by_size_.rbegin()->second;
    Partition& largest = partitions_.at(id);
    // The spare capacity goes first, because giving it up loses nothing.
    if (largest.steps.size() == largest.steps.capacity()) merge_short_steps(largest.steps);
    largest.steps.shrink_to_fit();
    recount(id, largest);
  }
}

// Merges the shorter half of the pairs of neighbours, unless they overlap. The steps thus stay similar in length
// however often this happens. There must be at least three steps.
void ScannedTimes::merge_short_steps(std::vector<Step>& steps) {
  std::vector<Offset> lengths(steps.size() - 2);
  for (std::size_t at = 0; at < lengths.size(); ++at) lengths[at] = steps[at + 2].first - steps[at].first;
  const auto median = lengths.begin() + std::ssize(lengths) / 2;
  std::ranges::nth_element(lengths, median);
  std::size_t kept = 0;
  for (std::size_t at = 0; at < steps.size(); ++at) {
    Step step = steps[at];
    if (at < lengths.size() && steps[at + 2].first - step.first <= *median)
      step.bound_ms = std::max(step.bound_ms, steps[++at].bound_ms);
    steps[kept++] = step;
  }
  steps.resize(kept);
}

void ScannedTimes::recount(PartitionId id, Partition& partition) {
  const std::size_t bytes = scanned_partition_overhead_bytes + sizeof(Step) * partition.steps.capacity();
  if (bytes == partition.counted_bytes) return;
  by_size_.erase({partition.counted_bytes, id});
  by_size_.emplace(bytes, id);
  bytes_ = bytes_ - partition.counted_bytes + bytes;
  partition.counted_bytes = bytes;
}

ScannedTimes::Candidate ScannedTimes::first_candidate(PartitionId partition, Offset from,
                                                      std::int64_t time_ms) const {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return {from};
  auto step = std::prev(std::ranges::upper_bound(found->second.steps, from, {}, &Step::first));
  // No timestamp exceeds the bound of the last step.
  while (step->bound_ms < time_ms) ++step;
  const Offset offset = std::max(from, step->first);
  if (step->bound_ms == unknown) return {offset};
  return {offset, std::next(step)->first};
}

std::int64_t ScannedTimes::greatest_seen(PartitionId partition) const {
  const auto found = partitions_.find(partition);
  return found == partitions_.end() ? -1 : found->second.greatest_seen_ms;
}

void ScannedTimes::set_greatest_seen(PartitionId partition, std::int64_t time_ms) {
  const auto found = partitions_.find(partition);
  if (found != partitions_.end()) found->second.greatest_seen_ms = time_ms;
}

void ScannedTimes::set_epoch(std::int32_t epoch) {
  if (std::exchange(epoch_, epoch) != epoch) clear();
}

void ScannedTimes::clear() {
  partitions_.clear();
  by_size_.clear();
  bytes_ = 0;
}

}  // namespace bellwether::kafka
