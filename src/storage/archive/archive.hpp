// storage/archive/archive.hpp: a log's current manifest, and its two copies on the disk. They are overwritten
// in turn, so one of them is always whole and a full disk can still delete files (docs/internals/retention.md, RT6).
// Threads: commit(), the searches for lost files and the file ids by one thread, the others by any.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "storage/archive/manifest.hpp"
#include "storage/files/folder.hpp"
#include "storage/format/segment_format.hpp"

namespace bellwether::storage {

class Archive {
 public:
  // Changes nothing. Fails if there is a trace of an archive, but no whole copy of its manifest.
  static Result<std::unique_ptr<Archive>> open(Folder& folder, StorageId log);

  Folder& folder() const { return folder_; }
  // Returns null if the log has no archive.
  ManifestPtr manifest() const;
  // Returns false if a crash, damage or a failed commit has left the copies different.
  bool are_copies_equal() const { return are_copies_equal_; }

  std::uint64_t new_file_id() { return ++last_file_id_; }
  std::uint64_t last_file_id() const { return last_file_id_; }
  // Makes the manifest durable and current, and then removes the files that it does not list.
  Result<void> commit(Manifest manifest);
  // Does the same for a forced recovery, after which the archive may stand for less than before.
  Result<void> replace(Manifest manifest);
  // Requires equal copies, and that no new file waits for its commit.
  void remove_unlisted();

  // Linux reads ahead for each open file, so a read leaves its file open for the consumer's next one. A new manifest closes
  // these files, because a removed file must be freed. take_open_file() returns null if the file is not among them.
  void leave_open(const ManifestPtr& listed_in, std::uint64_t file_id, std::unique_ptr<Disk> disk);
  std::unique_ptr<Disk> take_open_file(std::uint64_t file_id);

  // Checks the next few files, and reports those that are missing or truncated as damaged. Returns true if it found any.
  bool find_lost_files();
  // Returns the name of a missing copy of the manifest, or nullopt. The copies then count as different.
  std::optional<std::string> find_lost_copy();

  // Readers report what is wrong with a file, and the cleaner repairs it (RT7).
  void on_damage(std::uint64_t file_id, const std::string& what);
  std::map<std::uint64_t, std::string> damage() const;
  // Readers also report damaged entries of the log. Only the last report is kept, and 0 stands for none.
  void on_damaged_entry(Index index) { damaged_entry_ = index; }
  Index take_damaged_entry() { return damaged_entry_.exchange(0); }

 private:
  static constexpr std::size_t open_files_max = 8;

  Archive(Folder& folder, StorageId log) : folder_(folder), seed_(static_cast<std::uint64_t>(log)) {}

  Result<Manifest> read_copy(unsigned copy);
  Result<void> write_copy(unsigned copy, const std::string& section);

  Folder& folder_;
  const std::uint64_t seed_;
  // The other copy is known to be whole.
  unsigned next_copy_ = 0;
  std::uint64_t last_serial_ = 0;
  std::uint64_t last_file_id_ = 0;
  std::size_t checked_files_ = 0;
  std::atomic<bool> are_copies_equal_ = true;
  std::atomic<Index> damaged_entry_ = 0;

  mutable std::mutex mutex_;  // guards the following
  ManifestPtr manifest_;
  std::map<std::uint64_t, std::string> damage_;
  // The file that was used last comes last.
  std::vector<std::pair<std::uint64_t, std::unique_ptr<Disk>>> open_files_;
};

}  // namespace bellwether::storage
