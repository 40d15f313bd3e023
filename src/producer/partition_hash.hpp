// producer/partition_hash.hpp: spreads machines and files over the partitions of a topic (docs/internals/logs.md, LG12).
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "base/checksum.hpp"

namespace bellwether::producer {

// Returns a hash of 31 bits, like that of a message's key.
inline std::uint32_t partition_hash(std::string_view source) {
  return static_cast<std::uint32_t>(Checksum::of(std::as_bytes(std::span(source)), 0) >> 33);
}

}  // namespace bellwether::producer
