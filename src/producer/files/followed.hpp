// producer/files/followed.hpp: a log that is shipped, and the files that it has had over its rotations.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "producer/files/data_end.hpp"
#include "producer/files/file_system.hpp"
#include "producer/files/state.hpp"

namespace bellwether::producer::files {

// A writer may go on for a while in a file that was renamed. After so long without a new byte the file counts as complete.
constexpr std::chrono::seconds complete_after{10};

struct Followed {
  FileRecord record;
  // Null: closed, because there is nothing to read, or because it cannot be opened.
  std::unique_ptr<OpenFile> file;
  FileInfo info;  // of the last look
  DataEnd data_end;
  std::string beginning;  // the first bytes, while it is open
  TimePoint unchanged_since;
  std::optional<TimePoint> missing_since;
  bool is_current = false;  // has the log's own name
  bool was_empty = false;   // at the look before the last one
  bool is_displaced = false;
  bool is_gone = false;     // nothing can be read from it any more
  bool is_refused = false;  // its bytes are no lines that can be shipped
  // The file is closed only for want of descriptors, and is opened for each reading.
  bool is_put_aside = false;

  // Returns the size of the file without its trailing zeros.
  std::uint64_t written() const { return std::min(info.size, data_end.offset()); }
  bool has_trailing_zeros() const { return written() < info.size; }
  bool is_readable() const { return file || (is_put_aside && !is_gone); }
  bool has_more() const { return is_readable() && !is_refused && written() > record.content.place; }
  // It had the log's name when the producer was stopped, and no look has found it yet.
  bool is_looked_for() const { return missing_since && !is_gone && record.path == record.log; }
  bool is_complete(TimePoint now) const { return !is_current && now - unchanged_since >= complete_after; }
};

struct Seen {
  std::string path;
  FileInfo info;
};

struct Listing {
  std::optional<Seen> current;
  std::vector<Seen> rotated;
};

// A file beside a log that may still turn out to be a copy of it.
struct Undecided {
  FileInfo info;
  TimePoint unchanged_since;
  // The previous look found that the file is no copy.
  bool seemed_new = false;
  // This is the number of the last look that has left the file undecided.
  std::uint64_t judged_in = 0;
};

struct Log {
  std::vector<std::unique_ptr<Followed>> files;  // from the oldest to the newest
  std::set<FileId> awaited;                      // to be read, but not opened yet
  std::map<FileId, Undecided> undecided;
  Listing listing;
  std::string resolved;   // its path without symbolic links
  bool is_named = false;  // by the user, and not by a pattern
  bool was_looked_at = false;
};

// The keys are the paths of the logs.
using FollowedLogs = std::map<std::string, Log>;

}  // namespace bellwether::producer::files
