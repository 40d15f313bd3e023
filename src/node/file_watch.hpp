// node/file_watch.hpp: stops a member whose files were deleted, moved or replaced. Writes and syncs of an open file
// succeed without its name, so the member would go on acknowledging what no later start can find.
// Threads: one thread constructs and destroys it. The checks run on a thread of their own, because a disk may hang.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <set>
#include <string>

#include "storage/directory/data_directory.hpp"
#include "storage/files/file_handle.hpp"
#include "storage/files/job_thread.hpp"
#include "storage/log_store.hpp"

namespace bellwether::node {

class FileWatch {
 public:
  FileWatch(const storage::DataDirectory& directory, const storage::LogStore& store);
  // Waits for a last check, so that a node without its files never exits with status 0.
  ~FileWatch();

 private:
  void check_repeatedly();
  void check();
  // These functions return what has happened to which file, or nullopt if nothing is lost.
  std::optional<std::string> find_loss();
  std::optional<std::string> find_missing_segment();
  std::optional<std::string> find_replaced_segment();
  std::filesystem::path path_of(std::uint64_t segment) const;
  bool is_needed(std::uint64_t segment) const;

  const std::filesystem::path directory_;
  const std::filesystem::path identity_;
  const std::filesystem::path log_;
  const storage::LogStore& store_;
  std::set<std::uint64_t> seen_segments_;
  // This segment was the newest one at the last check.
  std::uint64_t open_segment_ = 0;
  storage::FileHandle open_file_;
  storage::JobThread thread_;
};

}  // namespace bellwether::node
