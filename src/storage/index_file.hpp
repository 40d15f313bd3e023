// storage/index_file.hpp: the index of a full segment as a file beside it. It says nothing that the segment
// does not say: one that is missing or broken is made anew.
//
// Format, little-endian:
//    0  "BELLWIDX"   8  u32 version   12  u32 points   16  u64 file id and   24  u64 number of the segment
//   32  u32 parts   36  u32 unread runs   40  u64 bytes of the timestamps   48  u64 their XXH3-64, seeded with the file id
//   56  u64 sum: XXH3-64, seed 0, of all else of the front
//   64  the points, 32 bytes each: u64 entry index, u64 position, u64 offset, u64 time in ms
//       the unread runs, 16 bytes each: u64 first entry, u64 the entry behind the last one
//       a line for each part, ascending, 48 bytes: u32 part, u32 points, u64 first entry, u64 the entry behind the last one,
//         u64 first offset, u64 next offset, u64 XXH3-64 of its list, seeded with the file id
// That is the front. The parts' lists follow in the order of their lines, so that a reader takes only the one that it needs. A point
// of a list has 49 bytes: u64 entry index, u64 position, u64 offset, u32 messages, u32 bytes, u8 kind, u64 time in ms, u64 sum.
// In version 2 it lacks the last three fields, and always leads to an entry.
// In version 4 the timestamps (timestamp_index.hpp) end the file. An index without them has version 3, or version 1 if it has
// neither parts nor unread runs.
// Errors:  a file that cannot be written; one that is not as it was written.
// Threads: none of its own.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "storage/files/folder.hpp"
#include "storage/format/segment_format.hpp"
#include "storage/segment_index.hpp"

namespace bellwether::storage {

std::string index_name(std::uint64_t segment_number);
std::optional<std::uint64_t> segment_number_of_index(
    std::string_view file);  // none: not the name of an index

std::vector<std::byte> encode_index(const SegmentHeader& segment, const SegmentIndex& index);
Result<SegmentIndex> decode_index(const SegmentHeader& segment, std::span<const std::byte> bytes);

Result<void> write_index(Folder& folder, const SegmentHeader& segment, const SegmentIndex& index);
Result<SegmentIndex> read_index(Folder& folder, const SegmentHeader& segment);  // all of it

// What the front of an index says about the list of one part.
struct PartLine {
  PartId part{};
  std::uint32_t points = 0;
  EntryRun entries;
  Offset offset = 0;
  Offset next = 0;
  std::uint64_t sum = 0;
  std::uint64_t list_at = 0;  // in the file
  std::size_t point_bytes = 0;

  std::size_t list_bytes() const { return point_bytes * points; }
};

struct IndexFront {
  SegmentIndex index;           // without the parts' lists
  std::vector<PartLine> lines;  // ascending by part
  // The file has the timestamps here. Their size is 0 if it has none.
  std::uint64_t timestamps_at = 0;
  std::uint64_t timestamps_bytes = 0;
  std::uint64_t timestamps_sum = 0;
};

// Returns the lines of these lists, without their sums and places.
std::vector<PartLine> lines_of(const PartIndex& parts);
Result<IndexFront> read_index_front(Folder& folder, const SegmentHeader& segment);
Result<std::vector<PartPoint>> read_part_list(Folder& folder, const SegmentHeader& segment,
                                              const PartLine& line);
Result<TimestampIndex> read_timestamps(Folder& folder, const SegmentHeader& segment, const IndexFront& front);

}  // namespace bellwether::storage
