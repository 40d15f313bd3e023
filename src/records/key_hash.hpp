// records/key_hash.hpp: maps a message key to a partition of a topic (LG3).
// Source: MurmurHash2 (A. Appleby), with the seed and the mask of Kafka's Java client.
#pragma once

#include <cstdint>
#include <string_view>

namespace bellwether::records {

// Returns murmur2 without its highest bit. The partition is this number modulo the count of partitions.
std::uint32_t hash_of_key(std::string_view key);

}  // namespace bellwether::records
