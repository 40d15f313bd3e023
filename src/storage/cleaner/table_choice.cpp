#include "storage/cleaner/table_choice.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <vector>

namespace bellwether::storage {

namespace {

// Returns the ranges of `own` whose partitions are compacted in `later`, without the offsets that were trimmed since.
std::vector<state::LiveRange> compacted_ranges(const state::LiveTable& own, const state::LiveTable& later) {
  std::map<PartitionId, Offset> firsts;
  for (const state::LiveRange& range : later.ranges) {
    if (!range.is_of_compaction()) continue;
    Offset& first = firsts.try_emplace(range.partition, range.first).first->second;
    first = std::min(first, range.first);
  }
  std::vector<state::LiveRange> kept;
  for (const state::LiveRange& range : own.ranges) {
    if (const auto first = firsts.find(range.partition); first != firsts.end())
      kept.push_back({.id = range.id,
                      .partition = range.partition,
                      .first = std::max(range.first, first->second),
                      .is_exempt = true});
  }
  return kept;
}

}  // namespace

state::LiveTable table_to_clean_by(const state::LiveTable& own, const state::LiveTable& borrowed,
                                   bool is_space_short) {
  if (borrowed.index <= own.index) return own;
  if (is_space_short) return borrowed;
  state::LiveTable table{.index = borrowed.index, .ranges = {}};
  // Of two ranges with one id, the union takes the member's own, which begins no later (RT2).
  std::ranges::set_union(compacted_ranges(own, borrowed), borrowed.ranges, std::back_inserter(table.ranges),
                         {}, &state::LiveRange::id, &state::LiveRange::id);
  return table;
}

}  // namespace bellwether::storage
