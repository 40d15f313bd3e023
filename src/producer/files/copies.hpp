// producer/files/copies.hpp: tells by their content whether files are copies of a log.
// Threads: one.
#pragma once

#include <cstdint>
#include <string>

#include "producer/files/followed.hpp"
#include "producer/files/former_files.hpp"

namespace bellwether::producer::files {

// Returns the first bytes of a file whose data ends at `end`.
std::string beginning_of(const OpenFile& file, std::uint64_t end);

// Returns true if the log's current file begins with the whole of this file.
bool is_beginning_of_log(FileSystem& files, const Seen& seen, const Log& log);

// Returns true if the file holds what `displaced` held before it was truncated.
bool is_copy_of(FileSystem& files, const Followed& displaced, const Seen& seen, const Log& log);

struct Likeness {
  enum class Kind {
    copy,
    // The file has no data yet, or may be an unfinished copy of a file that is gone.
    unsure,
    new_lines,
  };
  Kind kind = Kind::new_lines;
  // The log has had the bytes before this offset.
  std::uint64_t known_bytes = 0;
};

// Compares a file with all the files that the log at `path` has, or has had.
// Errors: the file cannot be read.
Result<Likeness> compare_with_log(FileSystem& files, const Seen& seen, const std::string& path,
                                  const Log& log, const FormerFiles& former);

}  // namespace bellwether::producer::files
