// backup/writer.hpp: adds what a cluster has decided to a backup, one run after the other. A run that is cut short at any moment
// leaves what the last commit() has said.
// Errors:  of the file system; another run that is at work; a folder with other things in it.
// Threads: one.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "backup/contents.hpp"
#include "base/bytes.hpp"
#include "base/result.hpp"
#include "protocol/entry.hpp"
#include "protocol/messages.hpp"
#include "storage/files/file_handle.hpp"
#include "storage/files/posix_folder.hpp"

namespace bellwether::backup {

class Writer {
 public:
  // What is in a file of entries when the next one begins.
  static constexpr std::uint64_t file_bytes = 64 * 1024 * 1024;
  // Archive files are larger, because `backup.json` lists each of them.
  static constexpr std::uint64_t archive_file_bytes = 4 * file_bytes;

  // Makes the folder if need be, readable for its owner alone, and removes what a run that was cut short has left.
  static Result<Writer> open(const std::filesystem::path& path);

  const Contents& contents() const { return contents_; }
  bool is_new() const { return contents_.cluster.empty(); }
  void begin(const std::string& cluster) { contents_.cluster = cluster; }  // a new backup
  void set_closed(bool is_closed) { contents_.is_closed = is_closed; }

  // Adds a chunk of a member's archive, which opens a gap or extends the open one. Fails with result_out_of_range if
  // the member's retention flags have deleted messages since the backup's last complete run (RT20).
  Result<void> add_archived(const Bytes& encoded);
  // Gives up the open gap's newest file, for a member whose snapshot is not after it.
  Result<void> shorten_gap();
  // Adds the snapshot that closes the open gap, or with which an empty backup begins.
  Result<void> add_base(const SnapshotName& name, const Bytes& state);
  Result<void> add(std::span<const EntryPtr> entries);  // that follow contents().last
  // What was added counts from now on, durably. `complete_to_ms`: see Contents.
  Result<void> commit(std::uint64_t complete_to_ms);

 private:
  Writer(const std::filesystem::path& path, storage::FileHandle lock)
      : path_(path), folder_(std::make_unique<storage::PosixFolder>(path)), lock_(std::move(lock)) {}

  Result<void> read_contents();
  Result<void> remove_rest();
  Result<void> remove_rest_of_gaps();
  Result<void> begin_file();

  std::filesystem::path path_;
  std::unique_ptr<storage::PosixFolder> folder_;
  storage::FileHandle lock_;  // held as long as this lives
  Contents contents_;
  std::unique_ptr<storage::Disk> file_;  // the newest one; null: not open yet
  // A commit closes the archive file for good.
  std::unique_ptr<storage::Disk> archive_file_;
};

}  // namespace bellwether::backup
