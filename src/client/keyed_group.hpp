// client/keyed_group.hpp: gives all messages of a batch one key. Only a record batch can hold keys (docs/internals/logs.md, LG4).
#pragma once

#include <cstddef>
#include <string_view>

#include "base/bytes.hpp"

namespace bellwether::client {

constexpr std::size_t message_key_bytes_max = 64 * 1024;

// Returns a record batch with the messages that a GroupBuilder has put together.
Bytes keyed_group(const Bytes& group, std::string_view key, std::uint64_t time_ms);

// Returns how large a plain group of several messages may be, so that it still fits a request when each of them has the key.
std::size_t keyed_group_bytes_max(std::string_view key);

}  // namespace bellwether::client
