// records/key_hash.hpp: maps a message key to a partition of a topic (LG3).
// Source: MurmurHash2 (A. Appleby), with the seed and the modulo step of Kafka's Java client.
#pragma once

#include <cstdint>
#include <string_view>

namespace bellwether::records {

std::uint32_t murmur2(std::string_view key);

// Returns the zero-based partition for `key` in a topic with `parts` partitions. `parts` must be positive.
std::uint32_t part_of_key(std::string_view key, std::uint32_t parts);

}  // namespace bellwether::records
