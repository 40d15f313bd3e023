#include "records/key_hash.hpp"

#include <cstddef>
#include <span>

#include "base/little_endian.hpp"

namespace bellwether::records {

std::uint32_t hash_of_key(std::string_view key) {
  constexpr std::uint32_t seed = 0x9747b28c;
  constexpr std::uint32_t factor = 0x5bd1e995;
  auto rest = std::as_bytes(std::span(key));
  std::uint32_t hash = seed ^ static_cast<std::uint32_t>(key.size());
  for (; rest.size() >= 4; rest = rest.subspan(4)) {
    const std::uint32_t word = load_little_endian<std::uint32_t>(rest.data()) * factor;
    hash = (hash * factor) ^ ((word ^ (word >> 24)) * factor);
  }
  if (!rest.empty()) {
    for (std::size_t at = 0; at < rest.size(); ++at)
      hash ^= std::to_integer<std::uint32_t>(rest[at]) << (8 * at);
    hash *= factor;
  }
  hash = (hash ^ (hash >> 13)) * factor;
  return (hash ^ (hash >> 15)) & 0x7fff'ffff;
}

}  // namespace bellwether::records
