// storage/recovery/doubt.hpp: how a start goes on with a log whose files are a copy (consensus.md OC2). Nobody can tell from them what the
// member has promised and confirmed since the copy was made.
//
// The log goes on in a new segment, as it does when one is full. The opening of that segment has the doubt: a lost end that no log
// reaches. Its header has the birth of a file that was made here. So later starts neither forget the doubt nor find the same
// copy again. A crash before the new segment has its name leaves a copy, which the next start finds.
// Errors:  of the file system; no room for a segment.
// Threads: one.
#pragma once

#include <vector>

#include "base/result.hpp"
#include "storage/files/folder.hpp"
#include "storage/recovery/recovery.hpp"
#include "storage/segment_list.hpp"

namespace bellwether::storage {

// Whoever copied the files may have left them in the system's memory. Of a log's own files only the newest segments can be there, so
// a start syncs no others.
Result<void> sync_copies(Folder& folder, const std::vector<ListedSegment>& segments);

// Durable when it returns. Then the log is to be read again. `reading` has nothing to salvage. `file`: for a segment that may be
// needed.
Result<void> begin_doubt(Folder& folder, LogReading reading, FileId file);

}  // namespace bellwether::storage
