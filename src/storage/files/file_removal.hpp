// storage/files/file_removal.hpp: removes files without holding up the syncs of the log.
//
// A file system that discards freed blocks keeps the disk busy meanwhile. So a large file is shortened in small steps,
// once it has no name and nobody else has it open (docs/internals/decisions.md, "The disk"). Its space comes back
// gradually, or at once if the disk is nearly full or the remover is destroyed.
// Threads: any. The steps have a thread of their own, which starts with the first large file.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <mutex>
#include <optional>

#include "base/result.hpp"
#include "storage/files/file_handle.hpp"
#include "storage/files/job_thread.hpp"

namespace bellwether::storage {

// Returns true if the file has only this name and is not open, so that no program would notice a change.
bool is_unshared_file(const std::filesystem::path& path);

class FileRemover {
 public:
  ~FileRemover();

  // This may take a quarter of a second longer than unlink(2) if many files are pending.
  Result<void> remove(const std::filesystem::path& path);
  // The removed files still take so much space.
  std::uint64_t pending_bytes() const { return pending_bytes_; }

 private:
  struct Pending {
    FileHandle file;
    std::uint64_t bytes = 0;
  };

  void add(Pending removed);
  void shorten_oldest();

  std::atomic<std::uint64_t> pending_bytes_ = 0;
  // The mutex guards the members after it. Only the thread uses or removes the oldest file.
  std::mutex mutex_;
  std::condition_variable file_freed_;
  std::deque<Pending> pending_;
  std::optional<JobThread> thread_;
};

}  // namespace bellwether::storage
