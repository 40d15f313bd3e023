// producer/files/arrivals.hpp: gets a verdict on each unknown file of a log from classify(), and carries it out. A log
// is settled, and may be read, when each of its files is accounted for.
// Errors:  a file that cannot be read is reported, judged at a later look, and holds up no other one.
// Threads: one.
#pragma once

#include <utility>
#include <vector>

#include "producer/files/examiner.hpp"
#include "producer/files/fact_finder.hpp"
#include "producer/files/file_table.hpp"
#include "producer/files/identity.hpp"
#include "producer/files/lister.hpp"
#include "producer/files/recovery.hpp"

namespace bellwether::producer::files {

class Arrivals {
 public:
  Arrivals(FileSystem& files, FileTable& table, Lister& lister, Examiner& examiner, FactFinder& finder,
           Recovery& recovery, FileReports& reports, const Look& look, bool from_end)
      : files_(files),
        table_(table),
        lister_(lister),
        examiner_(examiner),
        finder_(finder),
        recovery_(recovery),
        reports_(reports),
        look_(look),
        from_end_(from_end) {}

  // Takes logs that were just listed and examined. Returns the logs that need another round.
  std::vector<Log*> settle(std::vector<Log*> logs);
  // Returns the files that were skipped since the previous call, and may have lines that were never shipped.
  std::vector<Skipped> take_doubtful() { return std::exchange(doubtful_, {}); }

 private:
  // Tells how much of a lost record a file must have to continue it.
  enum class Need { all, part };

  bool is_alias(const Log& log) const;
  bool is_outdated(const Followed& known, const Log& log, const Seen& seen);
  bool belongs_to_other_log(const Log& log, const Seen& seen);
  std::vector<Arrival> arrivals_of(const Log& log, Scope scope);
  bool may_become_copy(const Log& log);
  bool continue_lost_records(Log& log, Need need);
  void keep_positions(Log& log);
  bool welcome(Log& log);
  void conclude(Log& log);
  void note_vacancy(const Log& log, Followed& each);
  void note_target(const Log& log, Followed& current);

  bool judge(Log& log, Arrival& arrival, Scope scope, Need need = Need::part);
  void explain(const Seen& seen, const Verdict& verdict);
  Undecided& leave_undecided(Log& log, const Seen& seen, const FileInfo& info);
  void leave_unreadable(Log& log, const Arrival& arrival, const Error& error);
  Result<void> carry_out(Log& log, const Arrival& arrival, Candidate& candidate, const Facts& facts,
                         const Verdict& verdict);
  Result<void> continue_record(Followed& lost, const Arrival& arrival, Candidate& candidate,
                               const Facts& facts, const Verdict& verdict);
  void skip(Log& log, const Arrival& arrival, const Candidate& candidate, const Facts& facts,
            const Verdict& verdict);
  void announce_shipping(const Arrival& arrival);
  void adopt(Followed& each, Candidate& candidate, bool is_written_to);
  Followed* find_near(Log& log, const Seen& seen, std::uint32_t key);

  FileSystem& files_;
  FileTable& table_;
  Lister& lister_;
  Examiner& examiner_;
  FactFinder& finder_;
  Recovery& recovery_;
  FileReports& reports_;
  const Look& look_;
  bool from_end_;
  // The verdicts of this round have added these logs, or need them examined again.
  std::vector<Log*> next_round_;
  std::vector<Skipped> doubtful_;
};

}  // namespace bellwether::producer::files
