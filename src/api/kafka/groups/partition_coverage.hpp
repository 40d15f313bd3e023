// api/kafka/groups/partition_coverage.hpp: checks whether a group's assignments leave a partition unowned (KA7).
// Source:  ConsumerProtocolSubscription and ConsumerProtocolAssignment in Apache Kafka.
// Cost:    linear in the size of the assignments and of the distinct subscriptions, up to a bound.
// Threads: any; no state.
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include "api/kafka/groups/group_metadata.hpp"

namespace bellwether::kafka {

// Returns 0 for a topic that does not exist.
using CountPartitions = std::function<std::size_t(std::string_view topic)>;

// Returns true if a subscribed partition is assigned to no member, or if the group is too large to check.
// Returns false if an assignment cannot be decoded, since only the group's clients know what it means.
bool may_leave_partitions_unowned(const GroupMetadata& metadata, const CountPartitions& count_partitions);

}  // namespace bellwether::kafka
