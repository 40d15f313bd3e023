// storage/reading/point_read.hpp: turns a point of a partition's index into the entry or batch that it leads to.
// Threads: none, no lock.
#pragma once

#include <algorithm>

#include "protocol/stored_batch.hpp"
#include "storage/part_index.hpp"
#include "storage/reading/record_reader.hpp"

namespace bellwether::storage {

// `window` holds the log's bytes from `window_at` on. Returns null if the entry is damaged or has been replaced.
inline EntryPtr entry_at(const PartPoint& point, const SegmentHeader& segment, const Bytes& window,
                         std::uint64_t window_at, const replication::BallotRuns& ballots) {
  RecordReader records(segment, point.position, [&](std::uint64_t position, std::size_t count) {
    const std::size_t from = std::min<std::size_t>(segment.start + position - window_at, window.size());
    return Result<Bytes>(window.slice(from, std::min(count, window.size() - from)));
  });
  const auto stored = records.next().value_or(std::nullopt);
  return stored && stored->is_entry_of(ballots) && stored->index() == point.index ? *stored->entry()
                                                                                  : nullptr;
}

// Returns the batch without its bytes, which the caller reads and checks against the point's sum.
inline StoredBatch batch_at(const PartPoint& point, PartitionId partition) {
  const bool is_record_batch = point.kind == PartPoint::Kind::record_batch;
  return {partition, point.offset, point.count, is_record_batch, point.index, point.time_ms, {}};
}

}  // namespace bellwether::storage
