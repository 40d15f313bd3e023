#include "storage/reading/partition_finder.hpp"

#include <algorithm>
#include <bit>
#include <utility>

namespace bellwether::storage {
namespace {

constexpr std::size_t partition_bits_max = 32'768;
constexpr std::size_t new_segments_per_turn = 8;

// The rotation gives an abort list a bit of its own, so that a search passes over the segments without aborts.
std::size_t bit_of(PartitionId partition) { return std::rotl(number(partition), 1) % partition_bits_max; }

EntryRun live_among(const SegmentPlace& place, const EntryRun& entries) {
  return {std::max(entries.first, place.first.index), std::min(entries.end, place.live_end)};
}

}  // namespace

void PartitionFinder::begin_turn(Segments segments) {
  new_segments_left_ = new_segments_per_turn;
  const std::uint64_t oldest = segments.front().header.number;
  partitions_.erase(partitions_.begin(), partitions_.lower_bound(oldest));
  unread_.erase(unread_.begin(), unread_.lower_bound(oldest));
}

// The segments before `low` have nothing that is wanted. Of those from `high` on, `best` is the first one that has.
Result<std::optional<PartitionFinder::Found>> PartitionFinder::find(Segments segments, const PartQuery& query,
                                                                    bool is_near) {
  const auto ends_before = [&](const SegmentPlace& place) { return place.live_end <= query.entries.first; };
  auto low = static_cast<std::size_t>(std::ranges::partition_point(segments, ends_before) - segments.begin());
  std::size_t high = segments.size();
  std::size_t step = is_near ? high : 1;  // back from `high`; 0 once a segment before the offset is known
  std::optional<std::size_t> best;
  Index passed = 0;
  while (low < high) {
    const std::size_t middle = step == 0 ? (low + high) / 2 : high - std::min(step, high - low);
    step *= 2;
    const auto probed = probe(segments, middle, high, query);
    if (!probed) return std::unexpected(probed.error());
    if (!*probed) return std::nullopt;
    const auto& [segment, finding] = **probed;
    if (!finding.begins && finding.passed != 0) {
      passed = finding.passed;
      low = segment + 1;
      step = 0;
      continue;
    }
    high = middle;
    if (!finding.begins) continue;
    best = segment;
    if (*finding.begins <= query.offset || finding.passed != 0) break;
  }
  if (!best) return Found{.segment = 0, .points = {}, .passed = passed};
  auto finding = ask(segments[*best], query);
  if (!finding) return std::unexpected(std::move(finding.error()));
  return Found{*best, std::move(finding->points), std::max(passed, finding->passed)};
}

// Returns the first of the segments [first, end) that has the partition, or an empty finding. Returns nullopt if the turn is over.
Result<std::optional<PartitionFinder::Probe>> PartitionFinder::probe(Segments segments, std::size_t first,
                                                                     std::size_t end, PartQuery query) {
  query.points_max = 0;
  const std::size_t bit = bit_of(query.part);
  auto known = partitions_.lower_bound(segments[first].header.number);
  for (std::size_t at = first; at < end; ++at) {
    const SegmentPlace& place = segments[at];
    const bool is_known = known != partitions_.end() && known->first == place.header.number;
    const std::vector<bool>* const partitions = is_known ? &(known++)->second : nullptr;
    if (is_known && (bit >= partitions->size() || !(*partitions)[bit])) continue;
    const EntryRun live = live_among(place, query.entries);
    if (live.first >= live.end) continue;
    if (!is_known && at + 1 < segments.size()) {
      if (new_segments_left_ == 0) return std::nullopt;
      --new_segments_left_;
      if (auto noted = note_partitions(place); !noted) return std::unexpected(std::move(noted.error()));
    }
    auto finding = ask(place, query);
    if (!finding) return std::unexpected(std::move(finding.error()));
    if (finding->begins || finding->passed != 0) return Probe{at, *std::move(finding)};
  }
  return Probe{};
}

Result<PartFinding> PartitionFinder::ask(const SegmentPlace& place, PartQuery query) {
  query.entries = live_among(place, query.entries);
  auto newest = map_.find_in_newest(place.header.number, query);
  auto finding = newest ? Result<PartFinding>(*std::move(newest)) : indexes_.find(place, query);
  if (finding && !finding->unread.empty()) unread_[place.header.number] = finding->unread;
  return finding;
}

Result<void> PartitionFinder::note_partitions(const SegmentPlace& place) {
  const auto lines = indexes_.lines(place);
  if (!lines) return std::unexpected(lines.error());
  std::size_t size = 0;
  for (const PartLine& line : **lines) size = std::max(size, bit_of(line.part) + 1);
  std::vector<bool> bits(size);
  for (const PartLine& line : **lines) bits[bit_of(line.part)] = true;
  const auto index = indexes_.of(place);
  if (!index) return std::unexpected(index.error());
  // A segment with unread entries may have any partition.
  if (!(*index)->parts().unread().empty()) bits.assign(partition_bits_max, true);
  partitions_.emplace(place.header.number, std::move(bits));
  return {};
}

std::optional<Index> PartitionFinder::first_unread(Segments segments, const EntryRun& entries) const {
  for (const auto& [number, runs] : unread_) {
    const auto place = std::ranges::lower_bound(segments, number, {},
                                                [](const SegmentPlace& one) { return one.header.number; });
    if (place == segments.end() || place->header.number != number) continue;
    const EntryRun live = live_among(*place, entries);
    for (const EntryRun& run : runs) {
      const Index first = std::max(run.first, live.first);
      if (first < std::min(run.end, live.end)) return first;
    }
  }
  return std::nullopt;
}

}  // namespace bellwether::storage
