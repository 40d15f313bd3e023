// state/queue_ages.hpp: what a member has last looked up about the append times of the share groups' jobs (QU26).
// Threads: a value.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/ids.hpp"
#include "protocol/topic_ids.hpp"

namespace bellwether::state {

struct OldestJob {
  // The job has been due for this long.
  std::uint64_t age_ms = 0;
  // This many of its attempts have ended.
  std::uint8_t attempts = 0;

  friend auto operator<=>(const OldestJob&, const OldestJob&) = default;
};

struct QueueAge {
  PartitionId partition{};
  // The group's delay has passed for the records before this offset.
  Offset due_end = 0;
  OldestJob oldest = {};
};

struct QueueAges {
  // A group's list has the partitions in which it had unfinished jobs, in the order of their ids.
  std::map<std::string, std::vector<QueueAge>, std::less<>> by_group;
  // Only the leader looks at the groups without a delay.
  bool has_all_groups = false;

  std::span<const QueueAge> of(std::string_view group) const {
    const auto found = by_group.find(group);
    return found == by_group.end() ? std::span<const QueueAge>() : found->second;
  }
  // Returns an age without due jobs if the partition was not looked up.
  QueueAge of(std::string_view group, PartitionId partition) const {
    const auto ages = of(group);
    const auto found = std::ranges::lower_bound(ages, partition, {}, &QueueAge::partition);
    return found != ages.end() && found->partition == partition ? *found : QueueAge{partition};
  }
};
using QueueAgesPtr = std::shared_ptr<const QueueAges>;

}  // namespace bellwether::state
