// producer/files/catalogue.hpp: which files belong to the logs that are followed, and where to go on in each. It looks at the
// names again and again, and tells from inodes and contents what happened meanwhile:
//
//   renamed                    the same file under another name: read on to its end, then the newer ones
//   truncated, with a copy     what was not read yet is read from the copy, the log itself from its beginning
//   replaced more than once    the files in between have names like app.log.1, and are read whole
//   a link that leads elsewhere: its former target counts as renamed
//   an inode that is used again, or a log that is written anew: another file
//
// Errors:  a file that cannot be read is named once, tried again at each look, and holds up no other one.
// Threads: one.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "producer/files/file_system.hpp"
#include "producer/files/state.hpp"

namespace bellwether::producer::files {

using TimePoint = std::chrono::steady_clock::time_point;

// A writer may go on for a while in a file that was renamed. After so long without a new byte the file counts as complete.
constexpr std::chrono::seconds complete_after{10};

struct Followed {
  FileRecord record;
  // Null: closed, because there is nothing to read, or because it cannot be opened.
  std::unique_ptr<OpenFile> file;
  FileInfo info;          // of the last look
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

  bool is_readable() const { return file || (is_put_aside && !is_gone); }
  bool has_more() const { return is_readable() && !is_refused && info.size > record.content.place; }
  // It had the log's name when the producer was stopped, and no look has found it yet.
  bool is_looked_for() const { return missing_since && !is_gone && record.path == record.log; }
  bool is_complete(TimePoint now) const { return !is_current && now - unchanged_since >= complete_after; }
};

class Catalogue {
 public:
  struct Options {
    std::vector<std::string> patterns;  // absolute
    bool from_end = false;              // what is there when a pattern is new begins at its end
    // So many files stay open. A few more are open for a moment.
    std::size_t open_files_max = SIZE_MAX;
  };
  using Say = std::function<void(const std::string&)>;

  // `known`: the files and patterns of an earlier run.
  Catalogue(FileSystem& files, Options options, const State& known, Say say);

  void look(TimePoint now);

  struct Log {
    std::vector<std::unique_ptr<Followed>> files;  // from the oldest to the newest
    std::set<FileId> awaited;                      // to be read, but not opened yet
    struct Seen {
      std::string path;
      FileInfo info;
    };
    struct Listing {
      std::optional<Seen> current;
      std::vector<Seen> rotated;
    } listing;
    std::string resolved;   // its path without symbolic links
    bool is_named = false;  // by the user, and not by a pattern
    bool was_looked_at = false;
  };
  std::map<std::string, Log>& logs() { return logs_; }
  Followed* find(std::uint32_t key);
  // Opens the file if it is closed. Returns false if that fails, or if the file is not the same any more.
  bool reopen(Followed& each);
  // Closes the file if too many are open. This follows each use of a file that may have been opened for that use.
  void spare_descriptor(Followed& each);

  // Says a problem with a file once; an empty one means that it is over.
  void on_problem(const std::string& path, const std::string& problem);

  // Names the last lines that have no newline yet. Returns false if there are any, if a file cannot be read, or if lines were
  // lost in this run.
  bool is_all_read() const;
  void note_loss() { has_lost_lines_ = true; }

  // Drops the files that are gone and that no batch in doubt comes from.
  void forget_gone_files(const std::set<std::uint32_t>& needed);
  void fill_in(State& state) const;
  bool has_changed() const { return has_changed_; }  // since saved(), in a way that the state has to tell
  void saved() { has_changed_ = false; }

 private:
  using Seen = Log::Seen;
  void find_logs();
  void say_unmatched(const std::string& pattern);
  void add_log(const std::string& path);
  void list_all();
  Log::Listing list(const std::string& path, Log& log);
  void list_former_targets(const Log& log, Log::Listing& listing);
  const std::multimap<std::string, std::string>& rotated_names_in(const std::string& folder);

  void locate(Followed& each);
  void note(const Followed& each);
  void locate_ignored(Followed& each, const Seen* seen);
  void open(Followed& each, const Seen* seen);
  void close(Followed& each);
  void examine(Followed& each);
  void find_copy(Log& log, Followed& displaced);
  bool is_copy_of(const Followed& displaced, const Seen& seen, const Log& log);
  void move_to_copy(Log& log, Followed& displaced, const Seen& copy);
  void find_same_content(Log& log, Followed& missing);
  void take_over(Followed& each, const Seen& seen);
  void welcome(const std::string& path, Log& log);
  void note_target(const Log& log, Followed& current);
  void welcome_rotated(const std::string& path, Log& log, const Followed* unmoved);
  bool is_copy(const Seen& seen, const Log& log, const Followed* unmoved);
  bool add_file(const std::string& path, Log& log, const Seen& seen, bool is_at_end,
                std::optional<std::uint32_t> copy_of = {});  // set: it is only noted, and not read
  static void insert_by_age(Log& log, std::unique_ptr<Followed> file);
  static void put_current_last(Log& log);
  void tidy_up(Followed& each);
  void say_lost(const Followed& each, const std::string& what_happened);
  bool is_known(const FileId& id) const { return known_ids_.contains(id); }

  FileSystem& files_;
  Options options_;
  Say say_;
  std::map<std::string, Log> logs_;
  std::vector<FileRecord> asleep_;  // of logs that no pattern names at present
  std::set<std::string> known_patterns_;
  // In this listing, by folder: the names that a log may have had, and what they are now.
  std::map<std::string, std::multimap<std::string, std::string>> rotated_names_;
  std::map<std::string, std::string> problems_;  // by path
  std::map<FileId, const Seen*> seen_;           // in this look
  std::set<FileId> known_ids_;
  std::set<FileId> followed_ids_;  // of these, those that are not ignored
  TimePoint now_;
  std::size_t open_files_ = 0;
  std::uint32_t last_key_ = 0;
  bool has_looked_ = false;
  bool has_changed_ = false;
  bool has_lost_lines_ = false;
};

// Returns true if one of the patterns names the path, or is the path itself.
bool is_named_by(const std::vector<std::string>& patterns, const std::string& path);

}  // namespace bellwether::producer::files
