// service/lock_counts.hpp: copies the numbers of running jobs from the Kafka front end, so that a worker can show them.
// Threads: the I/O thread.
#pragma once

#include "service/group_members.hpp"
#include "service/topic_service.hpp"
#include "state/group_progress.hpp"

namespace bellwether::service {

// Returns nullopt unless this node is the leader.
inline state::LockCounts lock_counts_at(Service& node, const state::ConsumerGroups& groups) {
  if (!node.logs()->leadership().is_here()) return std::nullopt;
  state::LockCounts::value_type counts;
  const auto members = node.group_members();
  groups.visit([&](const state::ConsumerGroup& group) {
    if (!members || !group.is_share()) return;
    if (auto locked = members->locked_records(group.name()); locked && !locked->empty())
      counts.emplace(group.name(), *std::move(locked));
  });
  return counts;
}

}  // namespace bellwether::service
