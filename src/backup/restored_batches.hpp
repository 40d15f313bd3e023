// backup/restored_batches.hpp: copies the live batches of a backup into the archive of a restored node, whether the
// backup has them in entries or in the chunks of a gap (docs/internals/backups.md).
// Errors:  those of the reader and of the file system.
// Threads: one.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "backup/reader.hpp"
#include "state/live_table.hpp"

namespace bellwether::backup {

struct ArchivePlan {
  // The backup is copied up to this entry. If a limit has shortened that entry, `shortened` replaces it.
  Index last = 0;
  EntryPtr shortened = {};
  // The restore's own entries follow with this ballot, up to `table.index`.
  Ballot ballot = {};
  state::LiveTable table = {};
  storage::Cut cut = {};
  // The oldest batches are dropped until they add up to this size, as --retain-bytes drops them (RT11).
  std::uint64_t excess_bytes = 0;
};

struct RestoredArchive {
  storage::Cut cut;
  // These topics have messages that are older than their retention.
  std::vector<std::string> expired_topics;
};

// The log must be closed. `topics` are those of the restored state.
Result<RestoredArchive> restore_archive(Reader& from, const std::filesystem::path& log,
                                        const ArchivePlan& plan, const state::Topics& topics,
                                        const Progress& progress);

}  // namespace bellwether::backup
