#include "state/deletion_map.hpp"

#include <algorithm>
#include <string_view>
#include <tuple>
#include <utility>

namespace bellwether::state {
namespace {

using Interval = DeletionMap::Interval;
using Intervals = std::vector<Interval>;

struct Deletion {
  std::string_view prefix;
  Revision revision = 0;

  KeyRange keys() const {
    return prefix.size() < DeletionMap::prefix_bytes_max ? one_key(prefix) : keys_with_prefix(prefix);
  }
};

// The deletions are at least as new as all that the intervals have. Their ranges are equal or disjoint.
Intervals with_deletions(Intervals old, std::vector<Deletion> deletions) {
  std::ranges::stable_sort(deletions, {}, &Deletion::prefix);
  Intervals result;
  result.reserve(old.size() + 2 * deletions.size());
  const auto append = [&result](Interval interval) {
    if (!result.empty() && result.back().first == interval.first) result.pop_back();
    result.push_back(std::move(interval));
  };
  auto next = old.begin();
  Revision around = 0;
  for (std::size_t i = 0; i < deletions.size(); ++i) {
    if (i + 1 < deletions.size() && deletions[i + 1].prefix == deletions[i].prefix) continue;
    KeyRange keys = deletions[i].keys();
    for (; next != old.end() && (keys.end.empty() || next->first < keys.end); ++next) {
      around = next->deleted;
      if (next->first < keys.first) append(std::move(*next));
    }
    append({std::move(keys.first), deletions[i].revision});
    if (!keys.end.empty()) append({std::move(keys.end), around});
  }
  for (; next != old.end(); ++next) append(std::move(*next));
  return result;
}

// Returns the positions of the intervals that have more than one key, the widest first. The shorter the common
// prefix of its two ends, the more likely an interval contains a prefix that somebody watches.
std::vector<std::size_t> widest_first(const Intervals& intervals) {
  std::vector<std::tuple<std::size_t, Revision, std::size_t>> ranks;
  for (std::size_t i = 0; i < intervals.size(); ++i) {
    const std::string_view first = intervals[i].first;
    const std::string_view end = i + 1 < intervals.size() ? intervals[i + 1].first : std::string_view();
    const auto shared = static_cast<std::size_t>(std::ranges::mismatch(first, end).in1 - first.begin());
    const bool is_one_key = shared == first.size() && end.size() == shared + 1 && end.back() == '\0';
    if (!is_one_key) ranks.emplace_back(shared, intervals[i].deleted, i);
  }
  std::ranges::sort(ranks);
  std::vector<std::size_t> positions;
  positions.reserve(ranks.size());
  for (const auto& [shared, deleted, position] : ranks) positions.push_back(position);
  return positions;
}

bool has_key_in(const KeyTree& keys, const Intervals& intervals, std::size_t position) {
  const std::string_view first = intervals[position].first;
  const std::string_view end =
      position + 1 < intervals.size() ? intervals[position + 1].first : std::string_view();
  return !keys.visit(
      {.first = &first, .end = end.empty() ? nullptr : &end},
      [](const KeyOrder::Summary& summary) { return summary.keys > 0; },
      [](const KeyRecordPtr& record) { return record->is_deleted(); });
}

// Keeps the widest intervals, then the widest that have a key, and merges each run of the others. Clients also
// watch ranges without keys, so neither kind may crowd out the other. About half of the map is free afterwards.
Intervals coarsened(Intervals intervals, const KeyTree& keys) {
  constexpr std::size_t kept_max = DeletionMap::intervals_max / 4;
  constexpr std::size_t kept_for_width = kept_max / 4;
  std::vector<bool> is_kept(intervals.size());
  std::size_t kept = 0;
  for (const std::size_t position : widest_first(intervals)) {
    if (kept >= kept_for_width && !has_key_in(keys, intervals, position)) continue;
    is_kept[position] = true;
    if (++kept == kept_max) break;
  }
  Intervals result;
  for (std::size_t i = 0; i < intervals.size(); ++i) {
    if (i == 0 || is_kept[i] || is_kept[i - 1]) {
      result.push_back(std::move(intervals[i]));
    } else {
      result.back().deleted = std::max(result.back().deleted, intervals[i].deleted);
    }
  }
  return result;
}

template <typename Visit>
void visit_deletions(const History& history, Revision upto, const Visit& visit) {
  history.visit_after(0, [&](const Event& event) {
    if (event.revision() > upto) return false;
    if (event.after->is_deleted()) visit(*event.after);
    return true;
  });
}

}  // namespace

// One revision may delete millions of keys. They are added in batches, so that the memory stays bounded.
void DeletionMap::add(const History& history, Revision upto, const KeyTree& keys) {
  std::vector<Deletion> batch;
  const auto add_batch = [&] {
    Intervals intervals = with_deletions(intervals_ ? *intervals_ : Intervals(1), std::exchange(batch, {}));
    if (intervals.size() > intervals_max) intervals = coarsened(std::move(intervals), keys);
    intervals.shrink_to_fit();
    intervals_ = std::make_shared<const Intervals>(std::move(intervals));
  };
  visit_deletions(history, upto, [&](const KeyRecord& record) {
    batch.push_back({std::string_view(record.key).substr(0, prefix_bytes_max), record.modified});
    if (batch.size() == intervals_max) add_batch();
  });
  if (!batch.empty()) add_batch();
}

Cost DeletionMap::cost_of_adding(const History& history, Revision upto) const {
  constexpr std::size_t copied_per_record = 16;
  std::size_t added = 0;
  visit_deletions(history, upto, [&added](const KeyRecord&) { added += 2; });
  if (added == 0) return {};
  const std::size_t most = size() + added;
  return {.records = most > intervals_max ? most / 2 : most / copied_per_record};
}

Revision DeletionMap::last_in(const KeyRange& range) const {
  if (!intervals_ || !range.has(range.first)) return 0;
  const auto first = std::ranges::upper_bound(*intervals_, range.first, {}, &Interval::first) - 1;
  const auto end = range.end.empty() ? intervals_->end()
                                     : std::ranges::lower_bound(*intervals_, range.end, {}, &Interval::first);
  return std::ranges::max_element(first, end, {}, &Interval::deleted)->deleted;
}

void DeletionMap::encode(FieldWriter& out) const {
  out.put(static_cast<std::uint32_t>(size()));
  if (!intervals_) return;
  for (const Interval& interval : *intervals_) {
    out.put(std::string_view(interval.first));
    out.put(interval.deleted);
  }
}

bool DeletionMap::decode(FieldReader& in, Revision compacted) {
  const auto count = in.take<std::uint32_t>();
  if (count > intervals_max) return false;
  Intervals intervals;
  for (std::uint32_t i = 0; i < count; ++i) {
    Interval interval{in.take_text(), in.take<Revision>()};
    const bool follows = i == 0 ? interval.first.empty() : intervals.back().first < interval.first;
    if (!follows || interval.first.size() > prefix_bytes_max || interval.deleted > compacted) return false;
    intervals.push_back(std::move(interval));
  }
  if (count > 0) intervals_ = std::make_shared<const Intervals>(std::move(intervals));
  return true;
}

}  // namespace bellwether::state
