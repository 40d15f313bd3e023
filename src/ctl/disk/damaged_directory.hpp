// ctl/disk/damaged_directory.hpp: what `recover` does with a damaged directory, and what `inspect` says of that.
#pragma once

#include <filesystem>
#include <string>

#include "backup/rebuild.hpp"
#include "ctl/options.hpp"
#include "storage/directory/data_directory.hpp"

namespace bellwether::ctl {

// Reads the whole directory. Returns an empty string if it is intact, or if its node has left the cluster.
std::string damage_to_rebuild(const storage::DataDirectory& directory);

Result<backup::RebuildPlan> plan_with_progress(const std::filesystem::path& directory);
std::string what_a_rebuild_keeps(const backup::RebuildPlan& plan);

// These functions return the exit status.
int rebuild_directory(const Options& options, const storage::DataDirectory& directory,
                      const std::string& damage);
int finish_rebuilding(const storage::DataDirectory& directory, const std::string& advice = {});

}  // namespace bellwether::ctl
