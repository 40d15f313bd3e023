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
  PartitionId partition = messages_part;
};

Result<RestorePoint> find_restore_point(Reader& from, const LogLimit& limit);

// The last restorable entry after which a topic exists.
struct LastSeen {
  TopicId id = no_log_id;
  Index index = 0;
  // A restore up to this time still has the topic.
  std::uint64_t until_ms = 0;
  std::uint64_t namesake_ms = 0;
  // The partition had this next offset then.
  Offset end = 0;
};

Result<LastSeen> find_last_seen(Reader& from, const std::string& name, std::uint32_t partition = 0);

}  // namespace bellwether::backup
