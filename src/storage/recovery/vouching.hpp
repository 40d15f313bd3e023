// storage/recovery/vouching.hpp: ends the doubt of a copied log for which an operator vouches (consensus.md OC11).
// Errors:  a log that is damaged, or that other members have shown to be outdated; errors of the file system.
// Threads: one.
#pragma once

#include <filesystem>
#include <optional>

#include "base/result.hpp"
#include "replication/record.hpp"
#include "storage/files/folder.hpp"

namespace bellwether::storage {

// Returns the end up to which the log had lost entries before it was copied (S6), which the doubt hides. Returns nullopt if the
// log is no copy and not in doubt. Changes nothing.
Result<std::optional<replication::LogEnd>> lost_before_copy(Folder& folder);

// Replaces the doubt with that end, durably. After an interruption the log is still in doubt.
Result<void> vouch_for(const std::filesystem::path& log, NodeId self, replication::LogEnd lost);

}  // namespace bellwether::storage
