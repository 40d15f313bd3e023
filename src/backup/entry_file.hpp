// backup/entry_file.hpp: the files of a backup that hold the entries of the log. Each is named for its first entry. Only the newest one
// still grows, so a copy of the folder elsewhere needs only that one and what is new.
//
// Format, little-endian:
//    0  "BELLWENT"   8  u32 version (1)   12  u32 reserved (0)   16  u64 index of the first entry
//   24  u64 sum: XXH3-64, seed 0, of bytes 0 to 23
//   32  the entries one behind the other (protocol/entry.hpp), each with its own sum, which is seeded with its index
// Errors:  a file that is not as it was written; of the file system.
// Threads: one for each reader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "protocol/entry.hpp"
#include "storage/files/folder.hpp"
#include "storage/format/segment_format.hpp"

namespace bellwether::backup {

constexpr std::size_t entry_file_header_bytes = 32;
// A checkpoint beside these files belongs to no node's log.
constexpr storage::StorageId no_log{0};

std::string entry_file_name(Index first);
std::vector<std::byte> entry_file_header(Index first);
// The first entries of all such files in the folder, ascending.
Result<std::vector<Index>> list_entry_files(storage::Folder& folder);

class EntryFileReader {
 public:
  // `end`: of what counts in the file.
  static Result<EntryFileReader> open(storage::Folder& folder, Index first, std::uint64_t end);
  static Result<EntryFileReader> open(storage::Folder& folder, Index first);  // all of it counts

  bool is_at_end() const { return position_ == end_; }
  Result<EntryPtr> next();  // fails at the end

 private:
  EntryFileReader(std::unique_ptr<storage::Disk> file, Index first, std::uint64_t end)
      : file_(std::move(file)), index_(first), end_(end) {}

  Result<void> read_more();
  std::unexpected<Error> damaged(const std::string& why) const;

  std::unique_ptr<storage::Disk> file_;
  Index index_;  // of the next entry
  std::uint64_t position_ = entry_file_header_bytes;
  std::uint64_t end_;
  Bytes ahead_;  // what was read from position_ on
};

}  // namespace bellwether::backup
