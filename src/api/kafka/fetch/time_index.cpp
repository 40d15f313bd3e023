#include "api/kafka/fetch/time_index.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "protocol/limits.hpp"

namespace bellwether::kafka {
namespace {

// Merges the shortest pair of adjacent ranges, or drops the oldest range if none are adjacent.
void remove_one_range(std::vector<TimeIndex::Range>& ranges) {
  const auto joined_length = [](auto range) { return std::next(range)->next - range->first; };
  auto best = ranges.end();
  for (auto range = ranges.begin(); std::next(range) != ranges.end(); ++range) {
    if (range->next != std::next(range)->first) continue;
    if (best == ranges.end() || joined_length(range) < joined_length(best)) best = range;
  }
  if (best == ranges.end()) {
    ranges.erase(ranges.begin());
    return;
  }
  const auto second = std::next(best);
  *best = {best->first, second->next, std::max(best->time_ms_max, second->time_ms_max)};
  ranges.erase(second);
}

}  // namespace

void TimeIndex::add(PartitionId partition, Range range) {
  if (range.first >= range.next) return;
  // Clearing the whole index is the only way in which deleted partitions leave it.
  if (partitions_.size() > 2 * bellwether::limits::parts_max) partitions_.clear();
  std::vector<Range>& ranges = partitions_[partition];
  auto later = std::ranges::upper_bound(ranges, range.first, {}, &Range::next);
  for (; later != ranges.end() && later->first <= range.first; ++later) range.first = later->next;
  if (later != ranges.end()) range.next = std::min(range.next, later->first);
  if (range.first >= range.next) return;
  ranges.insert(later, range);
  if (ranges.size() > ranges_max) remove_one_range(ranges);
}

Offset TimeIndex::skip_older(PartitionId partition, Offset offset, std::int64_t time_ms) const {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return offset;
  const std::vector<Range>& ranges = found->second;
  auto range = std::ranges::upper_bound(ranges, offset, {}, &Range::next);
  for (; range != ranges.end() && range->first <= offset && range->time_ms_max < time_ms; ++range)
    offset = range->next;
  return offset;
}

void TimeIndex::forget_before(PartitionId partition, Offset first) {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return;
  std::vector<Range>& ranges = found->second;
  ranges.erase(ranges.begin(), std::ranges::upper_bound(ranges, first, {}, &Range::next));
}

void TimeIndex::set_epoch(std::int64_t epoch) {
  if (std::exchange(epoch_, epoch) != epoch) partitions_.clear();
}

}  // namespace bellwether::kafka
