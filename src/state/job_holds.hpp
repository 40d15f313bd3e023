// state/job_holds.hpp: where the retention by age stops in a topic with share.keep.unfinished (QU24).
// Cost:    linear in the groups, and in the offsets of the share groups.
// Threads: values.
#pragma once

#include <limits>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "state/consumer_groups.hpp"

namespace bellwether::state {

struct JobHold {
  // Age deletes nothing from this offset on.
  Offset offset = std::numeric_limits<Offset>::max();
  // The name of the share group is empty if nothing holds the partition.
  std::string group;
  // The partition has dead letters of the group, and not its jobs.
  bool is_for_letters = false;
};

// Returns the lowest hold of each of the topic's partitions, whose ids ascend.
std::vector<JobHold> job_holds(const ConsumerGroups& groups, std::string_view topic,
                               std::span<const PartitionId> partitions);

}  // namespace bellwether::state
