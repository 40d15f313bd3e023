// producer/files/recovery.hpp: the last step before a file is given up as lost. logrotate's `compress` and `olddir`
// take a rotation out of sight at once, so a producer that was down finds only the new log. Recovery moves each lost
// record to the file that RotationSearch finds for it, and adds records for the rotations that came later.
//
// Such a file stays unlisted, like a deleted one that is still open. If it is renamed while it is closed, or if the
// producer restarts, it is searched for again by its content.
// Threads: one.
#pragma once

#include <string>
#include <vector>

#include "producer/files/file_table.hpp"
#include "producer/files/rotation_search.hpp"

namespace bellwether::producer::files {

class Recovery {
 public:
  Recovery(FileSystem& files, FileTable& table, FileReports& reports,
           const std::vector<std::string>& patterns, const Look& look)
      : files_(files), table_(table), reports_(reports), patterns_(patterns), look_(look) {}

  // Notes since when the log may have had rotations that no record describes. This precedes the verdicts.
  void note_gap(Log& log, bool has_arrivals) const;
  // Searches for the settled logs that have a gap or a lost file. A log that is being rotated becomes unsettled.
  void recover(const std::vector<Log*>& logs);
  // Ends the gap of a log whose files have their verdicts.
  void close_gap(Log& log);

 private:
  bool is_due(const Followed& each) const;
  bool carry_out(const RotationSearch& search);
  Result<void> continue_in(Followed& lost, StoredFile& file);
  Result<void> add(Log& log, const RotationSearch::Find& find);
  void adopt(Followed& each, const StoredFile& stored, std::unique_ptr<OpenFile> file, std::int64_t time_ns);

  FileSystem& files_;
  FileTable& table_;
  FileReports& reports_;
  const std::vector<std::string>& patterns_;
  const Look& look_;
};

}  // namespace bellwether::producer::files
