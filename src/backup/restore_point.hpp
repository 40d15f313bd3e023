// backup/restore_point.hpp: finds the stretch of a backup in which a restored log ends (docs/internals/backups.md,
// RT20).
// Errors:  a limit that the backup cannot restore, with the nearest ones that it can; those of the reader.
// Threads: one.
#pragma once

#include "backup/reader.hpp"
#include "backup/shortened_log.hpp"

namespace bellwether::backup {

struct RestorePoint {
  Stretch stretch;
  // The limit's offset counts in this partition.
  PartId part = messages_part;
};

Result<RestorePoint> find_restore_point(Reader& from, const LogLimit& limit);

}  // namespace bellwether::backup
