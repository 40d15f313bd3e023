// storage/reading/timestamp_skips.hpp: moves a read with a TimestampFilter past the batches that the timestamp
// indexes exclude. Each class visits the files in the log's order, and loads a file's index once for all partitions.
// Errors:  a partition stops before a file that cannot be read. The read itself then reports the error.
// Threads: one reader thread.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <unordered_map>
#include <utility>
#include <vector>

#include "storage/log_map.hpp"
#include "storage/reading/archive_read.hpp"
#include "storage/reading/batch_picker.hpp"
#include "storage/reading/segment_indexes.hpp"

namespace bellwether::storage {

// A reader thread remembers one bound for each file that a search has visited. So later searches pass most files
// without reading anything.
struct FileBounds {
  // The keys are the segments' numbers, and the packed files' ids.
  std::map<std::uint64_t, TimestampBound> segments;
  std::unordered_map<std::uint64_t, TimestampBound> packed_files;
};

// Raises the offsets of the picker's wants within the archive.
class ArchiveSkip {
 public:
  ArchiveSkip(Folder& folder, ManifestPtr manifest, PackedUsages& usages, FileBounds& bounds,
              BatchPicker& picker);

  // Returns true after the last turn.
  bool take_turn();

 private:
  // Returns true if it has read from the file.
  bool pass(const PackedFile& file);
  bool stops_in_unindexed(const PackedFile& file, WantedPartition& want);

  Folder& folder_;
  const ManifestPtr manifest_;
  PackedUsages& usages_;
  FileBounds& bounds_;
  // These partitions have not stopped yet.
  std::vector<WantedPartition*> moving_;
  std::size_t next_file_ = 0;
};

// Finds for each partition the first entry in the segments that may pass its filter.
class SegmentSkip {
 public:
  struct Position {
    const WantedPartition* want = nullptr;
    // The skip raises this entry index.
    Index* from = nullptr;
  };

  // The segments and the positions' targets must outlive the skip.
  SegmentSkip(const LogMap& map, SegmentIndexes& indexes, FileBounds& bounds,
              std::span<const SegmentPlace> segments, std::vector<Position> positions);

  // Returns true after the last turn.
  bool take_turn();

 private:
  // Returns true if it has loaded the segment's index.
  bool pass(std::size_t segment);

  const LogMap& map_;
  SegmentIndexes& indexes_;
  FileBounds& bounds_;
  const std::span<const SegmentPlace> segments_;
  std::vector<Position> moving_;
  std::size_t next_segment_ = 0;
};

}  // namespace bellwether::storage
