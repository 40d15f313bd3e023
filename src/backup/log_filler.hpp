// backup/log_filler.hpp: writes the log of a node that does not run yet, as fast as its disk takes it.
// Errors:  a full disk, which is found before a write; a disk that fails.
// Threads: one.
#pragma once

#include <condition_variable>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "base/result.hpp"
#include "replication/record.hpp"
#include "storage/log_store.hpp"

namespace bellwether::backup {

class LogFiller {
 public:
  static Result<std::unique_ptr<LogFiller>> create(const std::filesystem::path& log);  // there is none yet
  ~LogFiller();
  LogFiller(const LogFiller&) = delete;
  LogFiller& operator=(const LogFiller&) = delete;

  // Waits while the disk is behind.
  Result<void> write(replication::Record record);
  // Everything that was written is on the disk when it returns.
  Result<void> finish();

 private:
  static constexpr std::size_t unsynced_bytes_max = 32 * 1024 * 1024;

  LogFiller() = default;
  void tell(std::optional<Error> problem);
  Result<void> wait_for_room(std::uint64_t bytes);

  std::mutex mutex_;
  std::condition_variable changed_;
  std::optional<Error> problem_;  // guarded by mutex_
  RecordNumber durable_ = 0;      // guarded by mutex_
  RecordNumber last_ = 0;
  std::unique_ptr<storage::LogStore> store_;
};

}  // namespace bellwether::backup
