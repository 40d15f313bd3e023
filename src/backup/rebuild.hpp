// backup/rebuild.hpp: makes a new cluster of one member out of a damaged data directory. What can be read is restored
// like a backup, and then takes the place of the old files, which stay in a subfolder.
// Errors:  those of DamagedLog and of a restore; a disk that yields less than it did for the plan.
// Threads: one.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <string>

#include "backup/damaged_log.hpp"
#include "backup/restore.hpp"
#include "storage/directory/data_directory.hpp"

namespace bellwether::backup {

struct RebuildPlan {
  std::shared_ptr<DamagedLog> log;
  // The state counts this many messages of each topic that the new cluster will lack. In a compacted topic, some of them
  // may have been replaced already.
  std::map<std::string, std::uint64_t> missing = {};
  storage::Cut cut = {};
  std::uint64_t batches = 0;
};

// Changes nothing.
Result<RebuildPlan> plan_rebuild(const std::filesystem::path& log, const Progress& progress);

// Restores into a subfolder, and moves the old log into `aside`. No node starts until finish_rebuild() has followed.
Result<Restored> begin_rebuild(const storage::DataDirectory& directory, const RebuildPlan& plan,
                               bool is_secured, const std::filesystem::path& aside, RestoreOptions options,
                               const Progress& progress);
bool has_begun_rebuild(const std::filesystem::path& directory);
Result<void> finish_rebuild(const storage::DataDirectory& directory);

}  // namespace bellwether::backup
