// producer/files/data_end.hpp: where the data of a file ends. A logger that preallocates or maps its file
// overwrites trailing zeros later, without changing the size and often without changing the modification time.
// So trailing zeros count as unwritten.
// Cost:    a search reads all trailing zeros. Between searches, an update reads one block past the data.
// Errors:  the file cannot be read.
// Threads: one.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/result.hpp"
#include "producer/files/file_system.hpp"

namespace bellwether::producer::files {

using TimePoint = std::chrono::steady_clock::time_point;

// Returns the offset after the last byte in [from, to) that is not zero, or `from` if there is none.
Result<std::uint64_t> end_of_data(const OpenFile& file, std::uint64_t from, std::uint64_t to);

class DataEnd {
 public:
  DataEnd() = default;
  explicit DataEnd(std::uint64_t offset) : offset_(offset) {}

  std::uint64_t offset() const { return offset_; }

  // Searches backwards from the end of the file, so that data after a gap is found too. The bytes before
  // `place` count as data.
  Result<void> search(const OpenFile& file, const FileInfo& info, std::uint64_t place, TimePoint now);
  // Follows a writer that continues where it stopped. Searches at once if the size has changed, and at a
  // limited rate after other changes.
  Result<void> update(const OpenFile& file, const FileInfo& info, std::uint64_t place, TimePoint now);

 private:
  std::uint64_t offset_ = 0;
  FileInfo searched_;
  TimePoint next_search_;
};

}  // namespace bellwether::producer::files
