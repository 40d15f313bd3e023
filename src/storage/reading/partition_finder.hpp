// storage/reading/partition_finder.hpp: finds the segment that has a partition's messages from some offset on, in any topic but
// `messages`. It goes back from the newest segment in steps that double, and then bisects. A segment without the partition gives no
// direction, so the finder remembers each segment's partitions, and from then on skips such a segment without its index.
// Source:  Bentley and Yao, "An almost optimal algorithm for unbounded searching", 1976.
// Bounds:  a bit for each partition, and at most 2 KiB, for each segment that a search has visited.
// Errors:  those of SegmentIndexes.
// Threads: the reader thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "base/result.hpp"
#include "storage/log_map.hpp"
#include "storage/part_index.hpp"
#include "storage/reading/segment_indexes.hpp"

namespace bellwether::storage {

class PartitionFinder {
 public:
  using Segments = std::span<const SegmentPlace>;  // as LogMap::segments() has told them

  struct Found {
    std::size_t segment = 0;        // among the Segments
    std::vector<PartPoint> points;  // empty if no segment lists any
    Index passed = 0;               // as in PartFinding
  };

  PartitionFinder(const LogMap& map, SegmentIndexes& indexes) : map_(map), indexes_(indexes) {}

  // Searches may meet some new segments from now on.
  void begin_turn(Segments segments);
  // `is_near` says that the query goes on where another one ended. Returns nullopt if the turn has met enough new segments: ask again
  // in the next one.
  Result<std::optional<Found>> find(Segments segments, const PartQuery& query, bool is_near);
  // Returns the first of these entries whose partitions no index lists. Only the segments that find() has visited are known.
  std::optional<Index> first_unread(Segments segments, const EntryRun& entries) const;

 private:
  struct Probe {
    std::size_t segment = 0;
    PartFinding finding;
  };

  Result<std::optional<Probe>> probe(Segments segments, std::size_t first, std::size_t end, PartQuery query);
  Result<PartFinding> ask(const SegmentPlace& place, PartQuery query);
  Result<void> note_partitions(const SegmentPlace& place);

  const LogMap& map_;
  SegmentIndexes& indexes_;
  // The key is the segment's number. Partitions whose ids differ by a multiple of 16,384 share a bit.
  std::map<std::uint64_t, std::vector<bool>> partitions_;
  std::map<std::uint64_t, std::vector<EntryRun>> unread_;  // of the segments that have any
  std::size_t new_segments_left_ = 0;
};

}  // namespace bellwether::storage
