// storage/archive/after_reset.hpp: fits the archive to the log that a forced recovery has kept. The archive may
// know of later entries, whose indexes and offsets the new cluster uses again (docs/internals/retention.md, RT9).
// Threads: one, while no store has the folder open.
#pragma once

#include <cstdint>

#include "replication/stable_state.hpp"
#include "storage/files/folder.hpp"
#include "storage/format/segment_format.hpp"

namespace bellwether::storage {

// `log` ends with the records of the reset, and `seed` is random. The change is atomic and safe to repeat. A folder
// without an archive stays as it is.
Result<void> fit_archive_after_reset(Folder& folder, StorageId id, const replication::StableState& log,
                                     std::uint64_t seed);

}  // namespace bellwether::storage
