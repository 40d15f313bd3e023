// backup/restore.hpp: makes the data directory of a node out of a backup. That node is the only member of a new cluster, which goes on
// with the log of the former one as after a forced recovery (consensus.md section 13, F1 to F3).
//
// The identity is written last. Until then the directory has a file `restoring`, no node starts on it, and the same call begins
// again.
// Errors:  a limit before the base or in a gap; a backup that is damaged anywhere; a directory that is in use, or was; of the file
//          system.
// Threads: one.
#pragma once

#include <cstddef>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "backup/reader.hpp"
#include "backup/shortened_log.hpp"
#include "base/result.hpp"
#include "protocol/ids.hpp"

namespace bellwether::backup {

struct Restored {
  std::string cluster;  // the new one
  Offset first_offset = 0;
  Offset next_offset = 0;
  std::size_t named_topics = 0;       // beside `messages`
  std::uint64_t last_time_ms = 0;     // of the last entry that was kept; 0: none was
  std::size_t later_revocations = 0;  // kept although the log ends before them
  // These topics have messages that expire as soon as the node runs.
  std::vector<std::string> expired_topics;
  std::vector<std::string> removed_retentions;
  storage::Cut cut;
  // If the limit's offset lies beyond the end of its partition, this is that end.
  std::optional<Offset> end_before_limit;
};

enum class TopicRetention { keep, remove };

// Fails if the directory has anything but what an interrupted restore has left.
Result<void> check_unused(const std::filesystem::path& path);

Result<Restored> restore(Reader& from, const std::filesystem::path& data_directory, const LogLimit& limit,
                         const Progress& progress, TopicRetention retention = TopicRetention::keep);

}  // namespace bellwether::backup
