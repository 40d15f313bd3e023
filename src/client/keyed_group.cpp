#include "client/keyed_group.hpp"

#include <utility>

#include "base/little_endian.hpp"
#include "client/group_builder.hpp"
#include "records/builder.hpp"

namespace bellwether::client {

Bytes keyed_group(const Bytes& group, std::string_view key, std::uint64_t time_ms) {
  records::BatchBuilder batch(group.size());
  for (std::string_view rest = group.text(); !rest.empty();) {
    const auto size = load_little_endian<std::uint32_t>(reinterpret_cast<const std::byte*>(rest.data()));
    batch.add({.key = key,
               .value = rest.substr(length_prefix_bytes, size),
               .time_ms = static_cast<std::int64_t>(time_ms)});
    rest.remove_prefix(length_prefix_bytes + size);
  }
  return std::move(batch).finish();
}

// The worst case is a group of empty messages, each of which gets the key and the fields of a record.
std::size_t keyed_group_bytes_max(std::string_view key) {
  constexpr std::size_t fields_bytes_max = 32;
  return limits::client_body_bytes_max / 2 / (key.size() + fields_bytes_max) * length_prefix_bytes;
}

}  // namespace bellwether::client
