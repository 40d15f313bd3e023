// producer/files/catalogue.hpp: keeps a record of each file that belongs to a followed log, with its position. A look
// finds out what has happened to the files since the previous one:
//
//   1. It lists the names, and examines the files that have records.
//   2. If a log has changed, it lists that log again. A copy is made before its log is truncated, so this listing
//      has the copy. Other names lead back to step 1.
//   3. Arrivals gets a verdict on each unknown file, and lets Recovery search for lost ones. The log is then settled.
//
// A log whose files change during step 3 stays unsettled, and is not read until a later round settles it.
//
// Errors:  a file that cannot be read is named once, tried again at each look, and holds up no other one.
// Threads: one.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "producer/files/archives.hpp"
#include "producer/files/arrivals.hpp"
#include "producer/files/examiner.hpp"
#include "producer/files/fact_finder.hpp"
#include "producer/files/file_reports.hpp"
#include "producer/files/file_system.hpp"
#include "producer/files/file_table.hpp"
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
    // If this is set, it gets each verdict with the name of its rule.
    files::Say debug{};
  };
  using Say = files::Say;

  // `known`: the files and patterns of an earlier run.
  Catalogue(FileSystem& files, Options options, const State& known, Say say);

  // `awaited` are the keys of the files from which batches of an earlier run have yet to be read again.
  void look(TimePoint now, std::set<std::uint32_t> awaited);
  // From now on a look postpones nothing, because the producer is stopping.
  void expect_last_look() { look_.is_last = true; }
  // Returns true if a later look may find that a file has lines to ship.
  bool has_undecided() const;

  FollowedLogs& logs() { return table_.logs(); }
  FormerFiles& former() { return table_.former(); }
  Archives& archives() { return archives_; }
  const FileReports& reports() const { return reports_; }
  Followed* find(std::uint32_t key);
  // Opens the file if it is closed. Returns false if that fails, or if the file is not the same any more.
  bool reopen(Followed& each);
  // Returns true if the open file still ends as the last look has found it. This follows a read, which might
  // otherwise return what was written after a truncation.
  bool is_as_examined(Followed& each);
  // Closes the file if too many are open. This follows each use of a file that may have been opened for that use.
  void spare_descriptor(Followed& each) { table_.spare_descriptor(each); }

  // Says a problem with a file once; an empty one means that it is over.
  void on_problem(const std::string& path, const std::string& problem) { reports_.on_problem(path, problem); }

  // Names the last lines that have no newline yet. Returns false if there are any, if a file cannot be read, or if lines were
  // lost in this run.
  bool is_all_read();
  void note_loss() { table_.note_loss(); }

  // Lets a missing file resume at `place` or earlier. Returns false if the file cannot return.
  bool rewind_missing(std::uint32_t key, std::uint64_t place);
  // Drops the files that are gone and that no batch in doubt comes from. Returns true if it has dropped any.
  bool forget_gone_files(const std::set<std::uint32_t>& needed);
  void fill_in(State& state) const;
  // Returns true if the state file lacks a change that was made since saved().
  bool has_changed() const { return table_.has_changed(); }
  // A save visits only the logs whose records have changed. Whoever changes a record says so by touch().
  void touch(const Followed& each) { table_.touch(each.record.log); }
  std::set<std::string> take_touched_logs() { return table_.take_touched_logs(); }
  void saved() { table_.saved(); }

 private:
  std::vector<Log*> all_logs();
  void index_listings();
  std::vector<Log*> examine_until_steady(std::vector<Log*> logs);
  bool resume_former_files();
  bool resume(const Seen& seen);
  bool locate(Log& log, Followed& each, bool follows_change);
  void locate_gzip(Followed& each);
  bool may_grow_as_log(const Log& log, const FileRecord& record, const Seen& seen);
  const Seen* find_listed(const Log& log, Followed& each);
  bool is_same_file(const FileRecord& record, const Seen& seen);
  void locate_ignored(const Log& log, Followed& each, const Seen& seen);
  void tidy_up(Followed& each);
  void note_deletion(Followed& each);
  void report_skipped(bool is_last);

  FileSystem& files_;
  Options options_;
  Look look_;
  FileReports reports_;
  Archives archives_;
  Lister lister_;
  FileTable table_;
  Examiner examiner_;
  FactFinder finder_;
  Recovery recovery_;
  Arrivals arrivals_;
  // No pattern names the logs of these records at present.
  std::vector<FileRecord> asleep_;
  // This look has listed these files.
  std::map<FileId, const Seen*> seen_;
  // This look has found out whether these folders have any files.
  std::map<std::string, bool> has_files_;
  TimePoint next_report_;
};

}  // namespace bellwether::producer::files
