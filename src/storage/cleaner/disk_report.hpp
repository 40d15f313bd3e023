// storage/cleaner/disk_report.hpp: what the cleaner's last sweep found on this member's disk. It is some
// seconds old. Where a partition's first offset lies inside a file, its live bytes there are an estimate.
// Threads: immutable once it is shared.
#pragma once

#include <cstdint>
#include <unordered_map>

#include "protocol/ids.hpp"
#include "protocol/topic_ids.hpp"

namespace bellwether::storage {

struct DiskReport {
  struct Partition {
    // Both include the batches' headers.
    std::uint64_t live_bytes = 0;
    std::uint64_t disk_bytes = 0;
    // The headers take this much of the live bytes.
    std::uint64_t header_bytes = 0;
    // At least the topic's `retention.bytes` stay if the partition is trimmed to this offset (RT19).
    Offset trim_to = 0;
    // That offset was found for this value of `retention.bytes`.
    std::uint64_t retain_bytes = 0;
  };

  std::unordered_map<PartitionId, Partition> partitions;
  // The newest segment had the entries (newest_from, newest_to]. Only those count before they are decided.
  Index newest_from = 0;
  Index newest_to = 0;
  // These are the bytes of all segments and packed files. The dead ones include old commands and deleted topics.
  std::uint64_t bytes = 0;
  std::uint64_t dead_bytes = 0;
  std::uint64_t archive_bytes = 0;
  // The packed files need this much for the lists of their live batches.
  std::uint64_t index_bytes = 0;
  // The cleaner has written so many bytes since the node started.
  std::uint64_t rewritten_bytes = 0;
  std::uint64_t damaged_files = 0;
};

}  // namespace bellwether::storage
