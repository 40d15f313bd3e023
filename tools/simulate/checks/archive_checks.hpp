// simulate/checks/archive_checks.hpp: a member with files returns exactly the live batches of its decided entries,
// from its first offsets on, or says that it cannot read (docs/internals/retention.md).
#pragma once

#include <span>
#include <string>

#include "world/cluster.hpp"

namespace bellwether::simulation {

// Returns the decided batches that have an offset within [first, end).
std::span<const StoredBatch> batches_within(const History& history, PartitionId id, Offset first, Offset end);
// Reads all partitions through the real reader, while the cleaner goes on. With `random`, a read may begin in the
// middle and have small limits. Returns why the member cannot read, or an empty text.
std::string check_read(Cluster& cluster, Machine& machine, Random* random = nullptr);
// Returns true if a member's archive is damaged where the others' flags have deleted the messages. Nobody can catch up
// from that member (RT7).
bool has_lasting_damage(Cluster& cluster);
// Without faults, the member comes to read everything that it or another member can still give.
void check_becomes_readable(Cluster& cluster, Machine& machine);

}  // namespace bellwether::simulation
