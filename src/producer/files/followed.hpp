// producer/files/followed.hpp: a log that is shipped, and the files that it has had over its rotations.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "producer/files/data_end.hpp"
#include "producer/files/file_system.hpp"
#include "producer/files/gzip_file.hpp"
#include "producer/files/identity.hpp"
#include "producer/files/rotated_names.hpp"
#include "producer/files/state.hpp"

namespace bellwether::producer::files {

inline bool is_at_own_path(const FileRecord& record) {
  return name_of(record.path) == name_of(record.own_path);
}

// Returns true if the file had the name that its logger writes to.
inline bool is_current_by_name(const FileRecord& record) {
  return record.path == record.log || (record.is_live && !record.is_ignored && is_at_own_path(record));
}

// Returns true if a logger has gone on in this file after the log's own, as in app.log.1 after app.log.
inline bool follows_its_log(const FileRecord& record) {
  return record.is_live && !record.is_ignored && is_at_own_path(record) &&
         !has_same_extension(record.own_path, record.log);
}

// Returns the time up to which the record accounts for the rotations of its log.
inline std::int64_t known_until_ns(const FileRecord& record) {
  return std::max(record.modified_ns, record.followed_ns);
}

// Some tools keep only whole seconds.
inline bool is_at_or_after(std::int64_t time_ns, std::int64_t since_ns) {
  constexpr std::int64_t ns_per_s = 1'000'000'000;
  return time_ns >= since_ns || time_ns == since_ns / ns_per_s * ns_per_s;
}

// A rotation renames one file after the other, and a look in between may miss one.
constexpr std::chrono::seconds gone_after{5};

// Describes the look that is in progress, or else the last one.
struct Look {
  TimePoint now;
  // This is the same moment on the clock of the files.
  std::int64_t now_ns = 0;
  std::uint64_t number = 0;
  // The producer is stopping, so the look postpones nothing.
  bool is_last = false;
};

struct Followed {
  FileRecord record;
  // Null: closed, because there is nothing to read, or because it cannot be opened.
  std::unique_ptr<OpenFile> file;
  // If this is set, the record's lines are read from the gzip file whose name is the record's path with ".gz".
  std::shared_ptr<const GzipContent> gzip;
  FileInfo info;  // of the last look
  DataEnd data_end;
  // The last look has found these first bytes, and this content up to the end of the data. The record gets the
  // new head and end only once the log is settled, because the files beside the log are judged by the former one.
  std::string beginning;
  Content examined;
  // The file had this modification time before it was examined.
  std::int64_t examined_ns = 0;
  TimePoint unchanged_since;
  std::optional<TimePoint> missing_since;
  // The file had the name that its logger writes to when the log was last settled.
  bool is_current = false;
  // The last look has found the file under some name.
  bool is_listed = false;
  // The last look has neither listed the file nor been able to open it.
  bool is_missing = false;
  // The record comes from a state without modification times.
  bool lacks_times = false;
  // The inode no longer has the record's content.
  bool is_displaced = false;
  // The inode is displaced, but differs only after the position. A logger that writes the same header after a
  // truncation causes this, and so does a power cut.
  bool keeps_position = false;
  // The file has changed in a way that the next look has to examine, even if its size and time are the same.
  bool is_stale = false;
  // The record has moved to a longer copy, which may be of a later rotation than the record's place in the log says.
  bool may_be_misplaced = false;
  // This run has said that the record has moved to a new file of the same name, as each rsync causes.
  bool was_announced = false;
  // These are the numbers of the last looks that have found a change, and that have moved the record to a copy.
  std::uint64_t changed_in = 0;
  std::uint64_t copied_in = 0;
  bool is_gone = false;     // nothing can be read from it any more
  bool is_refused = false;  // its bytes are no lines that can be shipped
  // The file is closed only for want of descriptors, and is opened for each reading.
  bool is_put_aside = false;

  std::string stored_path() const { return gzip ? record.path + ".gz" : record.path; }
  // Returns the size of the file without its trailing zeros.
  std::uint64_t written() const { return std::min(info.size, data_end.offset()); }
  bool has_trailing_zeros() const { return written() < info.size; }
  bool is_readable() const { return file || (is_put_aside && !is_gone); }
  bool has_more() const { return is_readable() && !is_refused && written() > record.content.place; }
  // It had the log's name when the producer was stopped, and no look has found it yet.
  bool is_looked_for() const { return missing_since && !is_gone && is_current_by_name(record); }
  bool is_overdue(const Look& look) const {
    return missing_since && (look.is_last || look.now - *missing_since >= gone_after);
  }
  // Returns true if no file with a name has the record's content.
  bool is_lost() const { return is_displaced || !is_listed; }
  // Returns true for the log's own file, which is read after all others.
  bool is_last() const { return is_current && !record.is_live; }
  // Returns true if the file is skipped, may be a log of its own, and has grown since.
  bool has_outgrown_verdict() const { return record.is_ignored && written() > record.content.place; }
  bool is_complete(TimePoint now) const { return !is_current && now - unchanged_since >= complete_after; }
  // Returns true if the file is open and may still give lines.
  bool is_in_use(TimePoint now) const { return file && (has_more() || !is_complete(now)); }
};

struct Seen {
  std::string path;
  FileInfo info;
  // If this is set, the file is a rotation of that rotated file, as worker.1.log.1 is of worker.1.log.
  std::string rotated_from{};
};

struct Listing {
  std::optional<Seen> current;
  std::vector<Seen> rotated;
  // The folder had these names, but their files were not found a moment later.
  std::vector<std::string> vanished;
};

// Describes a file that waits for its verdict.
struct Undecided {
  std::string path;
  FileInfo info;
  TimePoint since;
  TimePoint unchanged_since;
  // This is Facts::may_have_rotated of the look that first left the file undecided.
  std::optional<bool> may_have_rotated{};
  // The file followed its log when it began to wait. The files before it may have gone since.
  bool follows_log = false;
  bool is_unreadable = false;
  // This is the number of the last look that has left the file undecided.
  std::uint64_t judged_in = 0;
};

struct Log {
  std::string path;
  std::vector<std::unique_ptr<Followed>> files;  // from the oldest to the newest
  std::map<FileId, Undecided> undecided;
  Listing listing;
  std::string resolved;   // its path without symbolic links
  bool is_named = false;  // by the user, and not by a pattern
  bool was_looked_at = false;
  // The last look has accounted for every file that goes before the log's current one. Until then nothing is read.
  bool is_settled = false;
  // If this is set, rotations after this time may have gone out of sight, and are searched for. 0 is an unknown time.
  std::optional<std::int64_t> missed_since_ns;
  // The searches have reported that they cannot read these files.
  std::vector<std::string> unreadable_rotations;
};

// The keys are the paths of the logs.
using FollowedLogs = std::map<std::string, Log>;

}  // namespace bellwether::producer::files
