// storage/page_cache.hpp: which segments the system keeps in memory, and which it has to forget.
//
// When Linux cannot write a page down, fdatasync fails once. The page then counts as clean and keeps the bytes that never
// reached the disk, and the next fdatasync succeeds. A process that was started again would read these bytes, and
// serve and acknowledge what the next power cut takes away.
// Source:  fsync(2) and posix_fadvise(2).
// Threads: one.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "base/result.hpp"
#include "storage/files/folder.hpp"

namespace bellwether::storage {

// Nobody may write to the log during this call.
// From here on the newest segments are read from the disk itself. These are all files that may differ from what memory shows: a
// segment gets its first byte when all before it is durable (S1), and every other file is synced before it gets its name.
// Errors:  LogError::disk_failed if something that an earlier process wrote could not be written down. The system says so
//          once: the next call succeeds, and what is read then is what the disk has.
Result<void> forget_newest_segments(Folder& folder);

// Returns an eighth of the machine's memory, and at most 4 GiB.
std::uint64_t usual_backlog_cache_bytes();

// Chooses the full segments whose pages are released. Writes into pages that were just released cost several times less on a
// virtual machine. So only the newest segment stays, which followers still ask for, and a backlog that consumers may come for.
class CachedSegments {
 public:
  explicit CachedSegments(std::uint64_t backlog_segments_max) : backlog_segments_max_(backlog_segments_max) {}

  // Returns the segments to release now that this one is full.
  std::vector<std::uint64_t> on_full(std::uint64_t number, bool is_backlog);

 private:
  const std::uint64_t backlog_segments_max_;
  std::deque<std::uint64_t> backlog_;
};

}  // namespace bellwether::storage
