// compaction/thinning.hpp: rebuilds a record batch with some of its records (docs/internals/compaction.md, RT18).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "protocol/stored_batch.hpp"
#include "records/unpacked.hpp"

namespace bellwether::compaction {

// Returns batches with the records of `stored` at the ascending positions `kept`. A rebuilt batch is split if it
// exceeds `bytes_max`, which happens if the producer has compressed better. Returns nullopt if one record does.
std::optional<std::vector<StoredBatch>> thin_out(const StoredBatch& stored, const records::Unpacked& batch,
                                                 std::span<const std::uint32_t> kept, std::size_t bytes_max);

}  // namespace bellwether::compaction
