// backup/restore.hpp: makes the data directory of a node out of a backup. That node is the only member of a new cluster, which goes on
// with the state of the former one as after a forced recovery (consensus.md section 13, F1 to F3). The directory gets only
// that state and its live batches, so it is no larger than a node's.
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
#include "backup/restore_point.hpp"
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
  // These later revocations exceed the limit of revoked names, so the new cluster lacks them.
  std::vector<std::string> lost_revocations;
  // These topics have messages that expire as soon as the node runs.
  std::vector<std::string> expired_topics;
  std::vector<std::string> removed_retentions;
  storage::Cut cut;
  // If the limit's offset lies beyond the end of its partition, this is that end.
  std::optional<Offset> end_before_limit;
  state::State state;
  // The limit has left out messages of these topics whose offsets no gap can protect: those of `messages`, and of
  // partitions that did not exist yet.
  std::vector<std::string> topics_that_repeat_offsets;
  // This is ResetCluster::skips.
  std::vector<Offset> skips;
  bool doubts_clock = false;
};

enum class TopicRetention { keep, remove };

struct RestoreOptions {
  TopicRetention retention = TopicRetention::keep;
  // Only the newest messages up to this size are restored. Compacted topics are exempt, and do not count.
  std::optional<std::uint64_t> retain_bytes = {};
  // If this is not empty, all other topics lack their messages, so no node may use the directory.
  std::string only_topic = {};
  // A caller that has searched the backup already passes the results, because each search downloads a stream again.
  std::optional<RestorePoint> point = {};
  std::optional<LastSeen> last_seen = {};
  // Another backup of the cluster, or of one that was restored from it, is known to reach this time.
  std::uint64_t written_ms = 0;
  // The backup comes from this --bucket. The directory records it, so that a node without that flag can be reported.
  std::string bucket_url = {};
  // A later series in the bucket shows these offsets.
  UsedOffsets used_later = {};
  SkipRule skip_rule = {};
  bool accepts_clock = false;
};

// Estimates the disk space that a restore of the whole backup takes.
std::uint64_t space_to_restore(const Survey& survey);

// Fails if the directory has anything but what an interrupted restore has left.
Result<void> check_unused(const std::filesystem::path& path);

Result<Restored> restore(Reader& from, const std::filesystem::path& data_directory, const LogLimit& limit,
                         const Progress& progress, const RestoreOptions& options = {});

}  // namespace bellwether::backup
