// records/key_hash.hpp: which part of a log the messages with a key go to (LG3).
// Source: MurmurHash2 (A. Appleby), with the seed and the reduction of Kafka's Java client.
#pragma once

#include <cstdint>
#include <string_view>

namespace bellwether::records {

std::uint32_t murmur2(std::string_view key);

// Returns the number of the part, from 0, in a log that has `parts` of them, at least one.
std::uint32_t part_of_key(std::string_view key, std::uint32_t parts);

}  // namespace bellwether::records
