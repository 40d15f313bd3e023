// replication/disk_survey.hpp: what the runtime has found on this node's disk, as far as the shares of topics depend on it (SH2).
// Threads: a value.
#pragma once

#include <cstdint>
#include <unordered_map>

#include "protocol/ids.hpp"
#include "protocol/topic_ids.hpp"

namespace bellwether::replication {

struct DiskSurvey {
  struct Topic {
    std::uint64_t live_bytes = 0;
    // This much of the live bytes is headers, which `retention.bytes` does not count.
    std::uint64_t header_bytes = 0;
  };

  std::unordered_map<TopicId, Topic> topics;
  // The archive needs this much to find the live batches. No cleaning frees it.
  std::uint64_t index_bytes = 0;
  // The live bytes include the entries (newest_from, newest_to], even if those are not decided.
  Index newest_from = 0;
  Index newest_to = 0;
};

}  // namespace bellwether::replication
