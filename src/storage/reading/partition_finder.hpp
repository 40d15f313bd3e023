// storage/reading/partition_finder.hpp: finds the segment that has a named part's messages from some offset on. It goes back from the newest segment
// in steps that double, and then halves the rest. A segment without the part says nothing about where the part's offsets are. So it is
// remembered which parts each segment has, and such a segment is passed over without its index from then on.
// Source:  Bentley and Yao, "An almost optimal algorithm for unbounded searching", 1976.
// Bounds:  a bit for each part, and at most 2 KiB, for each segment that a search has met.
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
  // Returns the first of these entries of which no index knows the parts. Only the segments that find() has met are known.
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
  // By the number of the segment. Parts whose numbers differ by a multiple of 16,384 share a bit.
  std::map<std::uint64_t, std::vector<bool>> partitions_;
  std::map<std::uint64_t, std::vector<EntryRun>> unread_;  // of the segments that have any
  std::size_t new_segments_left_ = 0;
};

}  // namespace bellwether::storage
