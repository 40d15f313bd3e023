// producer/files/catalogue.hpp: keeps a record of each file that belongs to a followed log, with its position. A look
// finds out what has happened to the files since the previous one:
//
//   1. It lists the names, and examines the files that have records.
//   2. If a log has changed, it lists that log again. A copy is made before its log is truncated, so this listing
//      has the copy. Other names lead back to step 1.
//   3. It gets a verdict on each unknown file from classify() in identity.hpp. The log is then settled.
//
// A log whose files change during step 3 stays unsettled, and is not read until a later round settles it.
//
// Errors:  a file that cannot be read is named once, tried again at each look, and holds up no other one.
// Threads: one.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "producer/files/archives.hpp"
#include "producer/files/candidate.hpp"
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
  Archives& archives() { return archives_; }
  const FileReports& reports() const { return reports_; }
  Followed* find(std::uint32_t key);
  // Opens the file if it is closed. Returns false if that fails, or if the file is not the same any more.
  bool reopen(Followed& each);
  // Returns true if the open file still ends as the last look has found it. This follows a read, which might
  // otherwise return what was written after a truncation.
  bool is_as_examined(Followed& each);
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
  // Describes a listed file that has no record, or whose verdict is due again.
  struct Arrival {
    Seen seen;
    bool is_current = false;
    Followed* skipped = nullptr;
    // facts_of() sets the path that the file has as a log of its own, and a record of the log that it belongs to
    // if that is not the followed one.
    std::string own_path{};
    std::optional<FileRecord> live_log{};
  };
  // Tells with which records a file is compared.
  enum class Scope { lost_records, all_records };
  enum class Fate { missing, deleted };

  // These are in catalogue.cpp.
  Log& log_at(const std::string& path);
  Log& add_log(const std::string& path);
  bool is_new_to_patterns(const Log& log) const;
  std::vector<Log*> all_logs();
  void index_listings();
  std::vector<Log*> examine_until_steady(std::vector<Log*> logs);
  bool locate(Log& log, Followed& each, bool follows_change);
  const Seen* find_listed(const Log& log, Followed& each);
  bool is_same_file(const FileRecord& record, const Seen& seen);
  void locate_ignored(const Log& log, Followed& each, const Seen& seen);
  void note_birth(Followed& each);
  // Errors: no_such_file_or_directory also if another file has the path.
  Result<std::unique_ptr<OpenFile>> open_same(const std::string& path, const FileRecord& record,
                                              FileInfo* info = nullptr);
  void open(Followed& each, const std::string& path);
  void close(Followed& each);
  bool examine(Followed& each);
  Result<bool> read_changes(Followed& each);
  void note_examined(Followed& each, bool log_has_writer);
  void claim(Followed& each) { claims_[each.record.id] = &each; }
  void unclaim(const Followed& each);
  void drop(Followed& each);
  std::size_t erase_files(Log& log, const std::function<bool(const Followed&)>& is_unwanted);
  void tidy_up(Followed& each);
  void note_deletion(Followed& each);
  void retire(Followed& each, Fate fate);
  void say_lost(const Followed& each, const std::string& what_happened, const std::string& outcome = "lost");
  Skipped describe_skipped(const Log& log, const Followed& each, const Seen& seen);
  void report_skipped(bool is_last);

  // These are in catalogue_arrivals.cpp.
  bool resume_former_files();
  bool resume(const Seen& seen);
  // Returns the logs that need another round.
  std::vector<Log*> settle(std::vector<Log*> logs);
  bool is_alias(const Log& log) const;
  bool is_outdated(const Followed& known, const Log& log, const Seen& seen);
  bool belongs_to_other_log(const Log& log, const Seen& seen);
  std::vector<Arrival> arrivals_of(const Log& log, Scope scope);
  bool may_become_copy(const Log& log);
  bool continue_lost_records(Log& log);
  void keep_positions(Log& log);
  bool welcome(Log& log);
  void conclude(Log& log);
  void note_vacancy(const Log& log, Followed& each);
  void note_target(const Log& log, Followed& current);
  bool judge(Log& log, Arrival& arrival, Scope scope);
  Undecided& leave_undecided(Log& log, const Seen& seen, const FileInfo& info);
  void leave_unreadable(Log& log, const Arrival& arrival, const Error& error);
  Result<void> carry_out(Log& log, const Arrival& arrival, Candidate& candidate, const Facts& facts,
                         const Verdict& verdict);
  Result<void> continue_record(Followed& lost, const Arrival& arrival, Candidate& candidate,
                               const Facts& facts, const Verdict& verdict);
  Result<void> skip(Log& log, const Arrival& arrival, const Candidate& candidate, const Facts& facts,
                    const Verdict& verdict);
  void announce_shipping(const Arrival& arrival);
  Followed& add_record(Log& log, const std::string& path, const FileInfo& info, const Content& content);
  void adopt(Followed& each, Candidate& candidate, bool is_written_to);
  Followed* find_near(Log& log, const Seen& seen, std::uint32_t key);
  static void insert_by_age(Log& log, std::unique_ptr<Followed> file);

  // These are in catalogue_facts.cpp.
  static bool may_have_rotated(const Log& log, const Seen& seen);
  std::string path_as_other_log(const Log& log, const Seen& seen);
  const FileRecord* live_log_at(const Log& log, const Seen& seen) const;
  std::vector<Log*> logs_above(const Log& log, const std::string& path);
  Result<Facts> facts_of(Log& log, Arrival& arrival, const Candidate& candidate, Scope scope);
  Result<void> add_matches(Log& log, const Arrival& arrival, const Candidate& candidate, Scope scope,
                           Facts& facts);
  Result<Overlap> compare(const Candidate& candidate, Followed& known, bool was_contained);
  Result<void> add_former_matches(const Log& log, const Arrival& arrival, const Candidate& candidate,
                                  Scope scope, Facts& facts);

  FileSystem& files_;
  Options options_;
  Say say_;
  FileReports reports_;
  Archives archives_;
  Lister lister_;
  FollowedLogs logs_;
  FormerFiles former_;
  std::size_t former_files_max_ = 0;
  std::vector<FileRecord> asleep_;  // of logs that no pattern names at present
  std::set<std::string> known_patterns_;
  std::map<FileId, const Seen*> seen_;  // in this look
  // These are the records that have a file.
  std::map<FileId, Followed*> claims_;
  // The verdicts of this round have added these logs, or need them examined again.
  std::vector<Log*> next_round_;
  // This look has skipped these files, which may have lines that were never shipped.
  std::vector<Skipped> doubtful_;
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
