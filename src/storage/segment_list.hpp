// storage/segment_list.hpp: the segments of a log as their headers and first records tell: whether all are
// there and belong together, and where each one's entries are. It reads no more of them than that.
// Errors:  a segment that is cut short, of another log or another version; one whose header is
//          broken.
// Threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "storage/files/folder.hpp"
#include "storage/files/log_error.hpp"
#include "storage/format/segment_format.hpp"
#include "storage/log_map.hpp"

namespace bellwether::storage {

struct ListedSegment {
  SegmentHeader header;
  std::optional<Opening> opening;  // none: nothing was written yet, or it is broken
  bool is_copy = false;            // the file was born in another second than its header says
};

// In order, without a gap, up to the newest. Empty: there is no log. Whether the oldest one is as old as it has to
// be the records say: those before it may have been removed.
Result<std::vector<ListedSegment>> list_segments(Folder& folder);

Result<bool> has_segments(Folder& folder);  // without reading any

// Whether these files are a copy of the log's own, so that the log may have gone on elsewhere since they were made (consensus.md
// OC1). The newest segment that has begun tells it, or the one made ahead, since the former may be of a release that notes no births.
bool are_copies(const std::vector<ListedSegment>& segments);

// What those before `upto` hold, from their successors' openings. Each of [0, upto] has an opening.
std::vector<SegmentPlace> places_of(const std::vector<ListedSegment>& segments, std::size_t upto);

}  // namespace bellwether::storage
