// producer/files/evidence.hpp: weighs what an unknown file has in common with each record, and picks the records
// that the rules of classify() ask about. Logs share headers, and a nightly job can write the same few lines each
// night. So a match of less than 1 KiB counts only where a copy of that record is expected.
// Threads: any; no state and no I/O.
#pragma once

#include "producer/files/facts.hpp"

namespace bellwether::producer::files {

enum class Strength {
  chance,
  // The match is short, but the history of the record makes a copy likely.
  expected,
  certain,
};

Strength strength_of(const Facts& facts, const Match& match);

// Each member points to the best match of its kind that is no chance, or is null.
struct Evidence {
  // The record has lost its own file, and this file holds what that one had.
  const Match* lost = nullptr;
  // The record has lost its own file, and this file has only the beginning of that one so far.
  const Match* lost_in_part = nullptr;
  // The file has nothing that this record lacks.
  const Match* original = nullptr;
  // The same holds for a record of a followed log, and the file is named like a rotation of that log.
  const Match* original_log = nullptr;
  // The file has all that this record has, and more.
  const Match* beginning = nullptr;
  // The file has the name and the shipped lines of this record, whose file was compressed.
  const Match* archived = nullptr;
  // The file begins like this record and ends before its position. The second one is a log that was truncated.
  const Match* longer_file = nullptr;
  const Match* longer_truncated_log = nullptr;
};

Evidence weigh(const Facts& facts);

inline bool has_archive(const Facts& facts) {
  return facts.archive == Facts::Archive::is_new || facts.archive == Facts::Archive::is_known;
}

}  // namespace bellwether::producer::files
