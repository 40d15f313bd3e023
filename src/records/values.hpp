// records/values.hpp: the log `messages` as those see it who know neither other logs nor keys and headers: a row of byte strings (KA5).
// Cost:    that of unpacking; a caller on the I/O thread asks `cost_to_unpack` first.
// Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "protocol/entry.hpp"
#include "protocol/limits.hpp"

namespace bellwether::records {

constexpr std::size_t plain_length_bytes = 4;
// No plain message is longer, so readers are not prepared for more. Only a compressed batch can have a longer value.
constexpr std::size_t value_bytes_max = limits::client_body_bytes_max - plain_length_bytes;
// Returns the sentence that a reader gets in the place of a message of so many bytes.
std::string too_long(std::size_t bytes);

// Calls `visit` with each group that the entry brings to `messages`, and its bytes, until `visit` returns false. The bytes of an entry
// that is in several pieces are copied once.
void for_each_group_of_messages(const Entry& entry,
                                const std::function<bool(const Group&, const Bytes&)>& visit);

// Calls `visit` with the value of each message of the group, until `visit` returns false. A message without a value is empty. A message
// that is unreadable, or longer than `value_bytes_max`, is a sentence that says so.
void for_each_value(const Group& group, const Bytes& bytes,
                    const std::function<bool(std::string_view)>& visit);

}  // namespace bellwether::records
