// producer/files/catalogue.hpp: which files belong to the logs that are followed, and where to go on in each. It looks at the
// names again and again, and tells from inodes and contents what happened meanwhile:
//
//   renamed                    the same file under another name: read on to its end, then the newer ones
//   truncated, with a copy     what was not read yet is read from the copy, the log itself from its beginning
//   replaced more than once    the files in between have names like app.log.1, and are read whole
//   a link that leads elsewhere: its former target counts as renamed
//   an inode that is used again, or a log that is written anew: another file
//   missing for a while        remembered, and resumed if the same file returns
//   a new file named like a rotation, as app-20261221.log: a copy or a log of its own, by its content
//
// Errors:  a file that cannot be read is named once, tried again at each look, and holds up no other one.
// Threads: one.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "producer/files/file_reports.hpp"
#include "producer/files/file_system.hpp"
#include "producer/files/followed.hpp"
#include "producer/files/former_files.hpp"
#include "producer/files/lister.hpp"
#include "producer/files/state.hpp"

namespace bellwether::producer::files {

class Catalogue {
 public:
  struct Options {
    std::vector<std::string> patterns;  // absolute
    bool from_end = false;              // what is there when a pattern is new begins at its end
    // If this is false, a matching file that is compressed is skipped in silence.
    bool reports_archives = true;
    // So many files stay open. A few more are open for a moment.
    std::size_t open_files_max = SIZE_MAX;
    // So many files that have disappeared are remembered, in addition to the most that were followed at once.
    std::size_t former_files_max = 4096;
  };
  using Say = files::Say;

  // `known`: the files and patterns of an earlier run.
  Catalogue(FileSystem& files, Options options, const State& known, Say say);

  void look(TimePoint now);
  // From now on a look postpones nothing, because the producer is stopping.
  void expect_last_look() { is_last_look_ = true; }
  // Returns true if a later look may find that a file has lines to ship.
  bool has_undecided() const;

  FollowedLogs& logs() { return logs_; }
  FormerFiles& former() { return former_; }
  const FileReports& reports() const { return reports_; }
  Followed* find(std::uint32_t key);
  // Opens the file if it is closed. Returns false if that fails, or if the file is not the same any more.
  bool reopen(Followed& each);
  // Closes the file if too many are open. This follows each use of a file that may have been opened for that use.
  void spare_descriptor(Followed& each);

  // Says a problem with a file once; an empty one means that it is over.
  void on_problem(const std::string& path, const std::string& problem) { reports_.on_problem(path, problem); }

  // Names the last lines that have no newline yet. Returns false if there are any, if a file cannot be read, or if lines were
  // lost in this run.
  bool is_all_read();
  void note_loss() { has_lost_lines_ = true; }

  // Lets a missing file resume at `place` or earlier. Returns false if the file cannot return.
  bool rewind_missing(std::uint32_t key, std::uint64_t place);
  // Drops the files that are gone and that no batch in doubt comes from. Returns true if it has dropped any.
  bool forget_gone_files(const std::set<std::uint32_t>& needed);
  void fill_in(State& state) const;
  bool has_changed() const { return has_changed_; }  // since saved(), in a way that the state has to tell
  void saved() { has_changed_ = false; }

 private:
  Log& add_log(const std::string& path);
  void list_all();
  bool resume_former_files();
  bool resume(const Seen& seen);
  bool is_same_file(const FileRecord& former, const Seen& seen);

  void locate(Followed& each);
  void note(const Followed& each);
  void locate_ignored(Followed& each, const Seen& seen);
  bool has_outgrown_verdict(Followed& ignored, const OpenFile& file, const Seen& seen);
  void note_birth(Followed& each);
  void open(Followed& each, const Seen* seen);
  void close(Followed& each);
  void examine(Followed& each);
  void find_copy(Log& log, Followed& displaced);
  void move_to_copy(Log& log, Followed& displaced, const Seen& copy);
  void find_same_content(Log& log, Followed& missing);
  void take_over(Followed& each, const Seen& seen);
  void welcome(const std::string& path, Log& log);
  void note_target(const Log& log, Followed& current);
  void welcome_rotated(const std::string& path, Log& log, const Followed* unmoved);
  bool replaces_rotation(const Log& log, const Seen& seen) const;
  bool leave_to_other_log(const Seen& seen);
  void welcome_at_first_look(const std::string& path, Log& log, const Seen& seen,
                             const std::string& own_path);
  std::string path_as_other_log(const std::string& path, const Log& log, const Seen& seen);
  void judge(const std::string& path, Log& log, const Seen& seen, const std::string& own_path);
  // The file is read from `place`, or from the end of its data if that comes first. With `copy_of` it is only
  // noted, and not read. Returns null if the file cannot be opened.
  Followed* add_file(const std::string& path, Log& log, const Seen& seen, std::uint64_t place,
                     std::optional<std::uint32_t> copy_of = {});
  static void insert_by_age(Log& log, std::unique_ptr<Followed> file);
  static void put_current_last(Log& log);
  void tidy_up(Followed& each);
  void note_deletion(Followed& each);
  enum class Fate { missing, deleted };
  void retire(Followed& each, Fate fate);
  void say_lost(const Followed& each, const std::string& what_happened, const std::string& outcome = "lost");
  void report_skipped(bool is_last);
  bool is_known(const FileId& id) const { return known_ids_.contains(id); }

  FileSystem& files_;
  Options options_;
  Say say_;
  FileReports reports_;
  Lister lister_;
  FollowedLogs logs_;
  FormerFiles former_;
  std::size_t former_files_max_ = 0;
  std::vector<FileRecord> asleep_;  // of logs that no pattern names at present
  std::set<std::string> known_patterns_;
  std::map<FileId, const Seen*> seen_;  // in this look
  std::set<FileId> known_ids_;
  std::set<FileId> followed_ids_;  // of these, those that are not ignored
  TimePoint now_;
  std::uint64_t looks_ = 0;
  TimePoint next_report_;
  std::size_t open_files_ = 0;
  std::uint32_t last_key_ = 0;
  bool is_last_look_ = false;
  bool has_changed_ = false;
  bool has_lost_lines_ = false;
};

}  // namespace bellwether::producer::files
