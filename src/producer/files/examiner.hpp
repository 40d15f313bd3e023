// producer/files/examiner.hpp: finds out how an open file has changed since the previous look: where its data ends
// now, and whether it still has the content of its record.
// Errors:  a file that cannot be read is reported, and counts as unchanged.
// Threads: one.
#pragma once

#include "producer/files/file_reports.hpp"
#include "producer/files/file_table.hpp"
#include "producer/files/followed.hpp"

namespace bellwether::producer::files {

class Examiner {
 public:
  Examiner(FileTable& table, FileReports& reports, const Look& look)
      : table_(table), reports_(reports), look_(look) {}

  // Returns true if the file has changed.
  bool examine(Followed& each);
  // Copies the result of the last examination into the record.
  void note_examined(Followed& each, bool log_has_writer);
  void note_birth(Followed& each);

 private:
  Result<bool> read_changes(Followed& each);

  FileTable& table_;
  FileReports& reports_;
  const Look& look_;
};

}  // namespace bellwether::producer::files
