// api/kafka/partition_coverage.hpp: finds out whether the assignments of a consumer group leave a partition without an owner (KA7).
// Source:  ConsumerProtocolSubscription and ConsumerProtocolAssignment in Apache Kafka.
// Cost:    linear in the bytes of the assignments and of the subscriptions that differ, up to a bound.
// Threads: any; no state.
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include "api/kafka/agreed_terms.hpp"

namespace bellwether::kafka {

// Returns 0 for a topic that does not exist.
using CountPartitions = std::function<std::size_t(std::string_view topic)>;

// Returns true if a member subscribes to a partition that no member was assigned, or if the group is too large to check.
// Returns false if an assignment cannot be read, since only the group's clients know what it means.
bool may_leave_partitions_unowned(const AgreedTerms& terms, const CountPartitions& count_partitions);

}  // namespace bellwether::kafka
