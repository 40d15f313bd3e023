// records/timestamps.hpp: finds the greatest timestamp of a record batch without decompressing the batch (KA13).
// Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace bellwether::records {

// Returns an upper bound on the timestamps that `Unpacked` finds in the batch. Returns nullopt for a compressed batch
// whose producer has not set the maximum in the header.
// Cost: constant for a compressed batch, and otherwise a few nanoseconds for each record.
std::optional<std::int64_t> greatest_timestamp(std::span<const std::byte> batch);

}  // namespace bellwether::records
