// api/kafka/fetch/fetch_markers.hpp: lets consumers pass the offsets of markers and aborted records (TX10). `read` is the
// result of reading the partitions `from`, and both functions return positions in `from`.
// Threads: any.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "api/kafka/fetch/fetch_fairness.hpp"
#include "state/topics.hpp"

namespace bellwether::kafka {

// Removes the omitted batches. A consumer moves on only by the batches that it gets, so a partition gets an abort
// marker at its last offset if it ends in omitted batches, or has only offsets that compaction has emptied.
// Returns the partitions that have only a gap of another kind.
std::vector<std::size_t> bridge_omitted(std::span<const PlannedPartition> from, const state::Topics& topics,
                                        service::ReadResult& read);

// Removes the markers, which the formats of Fetch 0 to 3 cannot carry. Returns the partitions that had nothing else,
// and have more to read.
std::vector<std::size_t> remove_markers(std::span<const PlannedPartition> from, service::ReadResult& read);

}  // namespace bellwether::kafka
