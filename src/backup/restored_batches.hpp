// backup/restored_batches.hpp: the steps of a restore that read a backup as batches, whether it has them in entries
// or in the chunks of a gap (docs/internals/backups.md).
// Errors:  those of the reader and of the file system.
// Threads: one.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "backup/reader.hpp"
#include "state/live_table.hpp"

namespace bellwether::backup {

// Gives a closed log the archive for its base, of whose state `table` was made. Returns the archive's cut.
Result<storage::Cut> restore_archive(Reader& from, const std::filesystem::path& log,
                                     const state::LiveTable& table, const Progress& progress);

// Returns the topics of the restored state that have messages older than their retention.
Result<std::vector<std::string>> find_expired_topics(Reader& from, const state::Tables& restored,
                                                     std::uint64_t now_ms, const Progress& progress);

}  // namespace bellwether::backup
