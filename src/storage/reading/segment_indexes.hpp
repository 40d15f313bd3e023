// storage/reading/segment_indexes.hpp: the indexes of the segments that are full, for the reader thread: those used
// last in memory, any other read from its file, or made anew out of its segment where that is missing or broken.
// Bounds:  kept_max indexes and kept_bytes_max, or one index that is larger. An index has some 32 KiB, and beside that a line for each
//          named part and the lists that were asked for.
// Errors:  a segment that cannot be read, or has a record in it that is broken.
// Threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "storage/index_file.hpp"
#include "storage/log_map.hpp"
#include "storage/reading/record_reader.hpp"
#include "storage/reading/segment_files.hpp"
#include "storage/segment_index.hpp"

namespace bellwether::storage {

// The latest time of the entries in a full segment, as far as they can be read: from the last point of its index on, or all of
// them if there is no index.
std::uint64_t latest_time_in(Folder& folder, const SegmentPlace& place);

class SegmentIndexes {
 public:
  static constexpr std::size_t kept_max = 64;
  static constexpr std::size_t kept_bytes_max = 64 * 1024 * 1024;

  using OnRebuilt = std::function<void(const SegmentHeader& segment, const SegmentIndex& index)>;

  SegmentIndexes(Folder& folder, const LogMap& map, SegmentFiles& files, OnRebuilt on_rebuilt)
      : folder_(folder), map_(map), files_(files), on_rebuilt_(std::move(on_rebuilt)) {}

  // What these two return lives until the next call. The index may lack the lists of its parts.
  Result<const SegmentIndex*> of(const SegmentPlace& place);
  Result<const std::vector<PartLine>*> lines(const SegmentPlace& place);
  // Reads the part's list only if its line does not answer the query.
  Result<PartFinding> find(const SegmentPlace& place, const PartQuery& query);
  // Returns null if the index has no timestamps. The result lives until the next call.
  Result<const TimestampIndex*> timestamps(const SegmentPlace& place);
  void forget_before(std::uint64_t segment);

 private:
  struct Kept {
    std::uint64_t number = 0;
    IndexFront front;  // with the lists that were read
    std::size_t bytes = 0;
  };

  // These two put the index in front of the others.
  Result<Kept*> use(const SegmentPlace& place);
  Result<Kept*> keep_rebuilt(const SegmentPlace& place);
  Kept* keep(std::uint64_t number, IndexFront front);
  void drop_surplus();
  RecordReader records_of(const SegmentHeader& header);
  Result<SegmentIndex> rebuild(const SegmentPlace& place);
  Result<PartIndex> list_parts_around_damage(const SegmentPlace& place);

  Folder& folder_;
  const LogMap& map_;
  SegmentFiles& files_;
  const OnRebuilt on_rebuilt_;
  std::list<Kept> kept_;  // the one used last first
};

}  // namespace bellwether::storage
