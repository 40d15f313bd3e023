// api/kafka/fetch/scanned_times.hpp: remembers the greatest timestamps that searches have seen, so that later searches
// skip those records (KA13). The stored indexes lack the files of older releases, and some compressed batches.
//
// Each partition has a step function from offsets to an upper bound on their timestamps:
//
//     offset   0         40        90        120       200
//     bound    |   17    |   52    | unknown |   60    | unknown ...
//
// Committed records never change, and compaction and retention only remove them, so a bound stays true.
// Bounds:  `scanned_times_bytes_max` in all. At a limit, short steps are merged, and a search reads more.
// Threads: the I/O thread. No clock and no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "protocol/topic_ids.hpp"

namespace bellwether::kafka {

constexpr std::size_t scanned_times_bytes_max = 8 * 1024 * 1024;

class ScannedTimes {
 public:
  // This limit keeps each call short.
  static constexpr std::size_t partition_steps_max = 4'096;

  // No record in [first, next) has a timestamp greater than `bound_ms`.
  struct Range {
    Offset first = 0;
    Offset next = 0;
    std::int64_t bound_ms = -1;
  };

  struct Candidate {
    Offset offset = 0;
    // If a search has passed this offset before, its bound applies up to here.
    std::optional<Offset> known_until = {};
  };

  // The range replaces what was known about its offsets, so a search tightens a bound that has become too high.
  void add(PartitionId partition, const Range& range);
  // Returns the first offset from `from` on whose record may have a timestamp of at least `time_ms`.
  Candidate first_candidate(PartitionId partition, Offset from, std::int64_t time_ms) const;

  // Returns the greatest timestamp that searches have seen in the partition, or -1. That record may be gone by now.
  std::int64_t greatest_seen(PartitionId partition) const;
  // This has no effect on a partition without ranges.
  void set_greatest_seen(PartitionId partition, std::int64_t time_ms);

  // Forgets everything when the epoch changes, because a forced recovery may reuse the offsets that it has lost.
  void set_epoch(std::int32_t epoch);
  std::size_t memory_bytes() const { return bytes_; }

 private:
  static constexpr std::int64_t unknown = std::numeric_limits<std::int64_t>::max();

  // A step ends where the next one begins.
  struct Step {
    Offset first = 0;
    std::int64_t bound_ms = unknown;
  };

  struct Partition {
    // The first step begins at offset 0, and the last step is unknown.
    std::vector<Step> steps = {Step{}};
    std::int64_t greatest_seen_ms = -1;
    // `bytes_` and `by_size_` count the partition with this size.
    std::size_t counted_bytes = 0;
  };

  static void merge_short_steps(std::vector<Step>& steps);
  void recount(PartitionId id, Partition& partition);
  void clear();

  std::unordered_map<PartitionId, Partition> partitions_;
  std::set<std::pair<std::size_t, PartitionId>> by_size_;
  std::size_t bytes_ = 0;
  std::int32_t epoch_ = -1;
};

}  // namespace bellwether::kafka
