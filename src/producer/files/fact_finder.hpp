// producer/files/fact_finder.hpp: gathers the facts by which classify() judges an unknown file.
// Errors:  a file cannot be read; illegal_byte_sequence, a known file has changed since this look has examined it.
// Threads: one.
#pragma once

#include <optional>
#include <string>

#include "producer/files/archives.hpp"
#include "producer/files/candidate.hpp"
#include "producer/files/facts.hpp"
#include "producer/files/file_table.hpp"
#include "producer/files/lister.hpp"

namespace bellwether::producer::files {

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

// Returns Facts::may_have_rotated for a file that cannot be read.
bool may_have_rotated(const Log& log, const Seen& seen);

class FactFinder {
 public:
  FactFinder(FileSystem& files, FileTable& table, Lister& lister, const Archives& archives, const Look& look)
      : files_(files), table_(table), lister_(lister), archives_(archives), look_(look) {}

  Result<Facts> facts_of(Log& log, Arrival& arrival, const Candidate& candidate, Scope scope);

 private:
  void check_archive(const Seen& seen, const Candidate& candidate, Facts& facts) const;
  const FileRecord* live_log_at(const Log& log, const Seen& seen) const;
  Result<void> add_matches(Log& log, const Arrival& arrival, const Candidate& candidate, Scope scope,
                           Facts& facts);
  Result<Overlap> compare(const Candidate& candidate, Followed& known, bool was_contained);
  Result<void> add_former_matches(const Log& log, const Arrival& arrival, const Candidate& candidate,
                                  Scope scope, Facts& facts);

  FileSystem& files_;
  FileTable& table_;
  Lister& lister_;
  const Archives& archives_;
  const Look& look_;
};

}  // namespace bellwether::producer::files
