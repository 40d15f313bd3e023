#include "backup/live_sizes.hpp"

#include <algorithm>

#include "protocol/limits.hpp"

namespace bellwether::backup {
namespace {

constexpr std::uint64_t range_bytes_min = 64 * limits::kib;
// The ranges grow with their partition, so that a terabyte needs only some thousands.
constexpr std::uint64_t range_share = 256;

double share_before(std::uint64_t position, std::uint64_t first, std::uint64_t end) {
  if (position >= end) return 1;
  return position <= first ? 0 : static_cast<double>(position - first) / static_cast<double>(end - first);
}

}  // namespace

void LiveSizes::add(const StoredBatch& batch) {
  Sizes& sizes = partitions_[batch.part];
  if (sizes.ranges.empty() ||
      sizes.ranges.back().bytes >= std::max(range_bytes_min, sizes.bytes / range_share))
    sizes.ranges.push_back({.first_entry = batch.index, .first = batch.offset});
  Range& range = sizes.ranges.back();
  range.last_entry = batch.index;
  range.next = batch.next();
  range.bytes += packed_bytes_of(batch);
  sizes.bytes += packed_bytes_of(batch);
}

std::uint64_t LiveSizes::live_bytes(const state::LiveTable& table, const storage::Cut& cut) const {
  double bytes = 0;
  for (const auto& [id, sizes] : partitions_) {
    const Offset first = storage::first_live(table, cut, id, table.index);
    for (const Range& range : sizes.ranges) {
      const double written = share_before(table.index + 1, range.first_entry, range.last_entry + 1);
      bytes += static_cast<double>(range.bytes) *
               std::max(0.0, written - share_before(first, range.first, range.next));
    }
  }
  return static_cast<std::uint64_t>(bytes);
}

}  // namespace bellwether::backup
