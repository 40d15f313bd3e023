// records/values.hpp: presents the topic `messages` as a sequence of byte strings, for clients that know
// nothing about other topics, keys or headers (KA5).
// Cost:    record batches are decompressed, so a caller on the I/O thread checks `cost_to_unpack` first.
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
// This is the maximum size of a plain message, so these clients cannot handle larger values. Only a
// compressed batch can contain a larger one.
constexpr std::size_t value_bytes_max = limits::client_body_bytes_max - plain_length_bytes;
// Returns the placeholder text that a client receives instead of an oversized message.
std::string too_long(std::size_t bytes);

// Calls `visit` with the header and the bytes of each batch in `entry` that belongs to the topic `messages`,
// until `visit` returns false. If the entry is held in several buffers, its bytes are copied once.
void for_each_group_of_messages(const Entry& entry,
                                const std::function<bool(const Group&, const Bytes&)>& visit);

// Calls `visit` with the value of each message in the batch, until `visit` returns false. A null value is passed as an empty one. A
// value that is unreadable or larger than `value_bytes_max` is replaced by a text that explains the problem.
void for_each_value(const Group& group, const Bytes& bytes,
                    const std::function<bool(std::string_view)>& visit);

}  // namespace bellwether::records
