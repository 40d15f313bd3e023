// storage/cleaner/sparse_read.hpp: reads the few live batches of a full segment through its index, so that the dead
// ones need not pass through the disk again (docs/internals/retention.md, RT21).
// Threads: the cleaner's.
#pragma once

#include <optional>
#include <vector>

#include "storage/archive/usage.hpp"
#include "storage/reading/entry_reader.hpp"

namespace bellwether::storage {

struct SparseChunk {
  Index to = 0;
  std::vector<StoredBatch> batches = {};
  // These are the bytes read, plus an allowance for each seek.
  std::uint64_t cost_bytes = 0;
};

// Returns all batches that the partitions of `live` have in the first of the `wanted` entries, at a cost of about
// `cost_bytes_max`. Returns nullopt if the entries have to be read one after another: because that is cheaper, because
// the index does not agree with the usage, or because of damage.
std::optional<SparseChunk> read_sparsely(EntryReader& reader, const SegmentPlace& segment, const Usage& live,
                                         const replication::BallotRuns& ballots, const EntryRun& wanted,
                                         std::size_t cost_bytes_max);

}  // namespace bellwether::storage
