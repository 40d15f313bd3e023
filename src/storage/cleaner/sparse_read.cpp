#include "storage/cleaner/sparse_read.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "storage/cleaner/batch_source.hpp"
#include "storage/reading/point_read.hpp"

namespace bellwether::storage {

namespace {

// Reading a whole segment takes about as long as so many seeks.
constexpr std::size_t seeks_per_segment = 2048;

struct LivePoint {
  PartitionId partition{};
  PartPoint point;
};
// The key is the position in the log, so an entry that several partitions share is read once.
using LivePoints = std::map<std::uint64_t, LivePoint>;

std::uint64_t cost_of(const PartPoint& point, const SegmentPlace& segment) {
  return point.bytes + segment.header.bytes / seeks_per_segment;
}

std::optional<LivePoints> find_live_points(SegmentIndexes& indexes, const SegmentPlace& segment,
                                           const Usage& live) {
  LivePoints found;
  std::uint64_t cost_bytes = 0;
  for (const UsageLine& line : live.lines) {
    const auto listed = indexes.find(segment, {.part = line.partition,
                                               .entries = {live.from + 1, live.to + 1},
                                               .points_max = seeks_per_segment / 2});
    // The topic `messages` has no list, and an index that was rebuilt around damage may lack points.
    if (!listed || listed->points.empty() || !listed->unread.empty()) return std::nullopt;
    if (listed->points.front().offset != line.first || listed->points.back().next() != line.next)
      return std::nullopt;
    for (const PartPoint& point : listed->points) {
      found.emplace(point.position, LivePoint{line.partition, point});
      cost_bytes += cost_of(point, segment);
    }
    if (cost_bytes > segment.header.bytes / 2) return std::nullopt;
  }
  return found;
}

// Returns false if the bytes cannot be read or fail their check.
bool append_batches_at(const LivePoint& live, SegmentFiles& files, const SegmentHeader& segment,
                       const replication::BallotRuns& ballots, std::vector<StoredBatch>& batches) {
  const PartPoint& point = live.point;
  auto bytes = files.read(segment, point.position - segment.start, point.bytes);
  if (!bytes) return false;
  if (point.kind != PartPoint::Kind::entry) {
    if (sum_of_batch(*bytes, ballots.at(point.index)) != point.sum) return false;
    batches.emplace_back(batch_at(point, live.partition)).bytes = *std::move(bytes);
    return true;
  }
  const EntryPtr entry = entry_at(point, segment, *bytes, point.position, ballots);
  if (!entry) return false;
  // The offset matters only to the topic `messages`, whose batches are dead here.
  Offset offset = 0;
  append_batches_of(point.index, *entry, offset, batches);
  return true;
}

}  // namespace

std::optional<SparseChunk> read_sparsely(EntryReader& reader, const SegmentPlace& segment, const Usage& live,
                                         const replication::BallotRuns& ballots, const EntryRun& wanted,
                                         std::size_t cost_bytes_max) {
  const auto points = find_live_points(reader.indexes(), segment, live);
  if (!points) return std::nullopt;
  SparseChunk chunk{.to = wanted.end - 1};
  for (const auto& [position, next] : *points) {
    if (next.point.index < wanted.first || next.point.index > chunk.to) continue;
    if (!append_batches_at(next, reader.files(), segment.header, ballots, chunk.batches)) return std::nullopt;
    chunk.cost_bytes += cost_of(next.point, segment);
    // A chunk consists of whole entries, so the other batches of this one still follow.
    if (chunk.cost_bytes >= cost_bytes_max) chunk.to = next.point.index;
  }
  std::erase_if(chunk.batches, [&](const StoredBatch& batch) { return live.find(batch.part) == nullptr; });
  return chunk;
}

}  // namespace bellwether::storage
