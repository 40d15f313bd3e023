// records/message_set.hpp: Kafka's older formats 0 and 1, turned into a record batch and back (KA5). Produce 0 to 2 brings them, Fetch 0
// and 1 get format 0, and Fetch 2 and 3 get format 1.
//
// A set is a row of messages, all integers big-endian, and a length of -1 means "absent":
//   i64 offset, i32 length of the rest, u32 CRC-32 of the rest, i8 format, i8 attributes, in format 1 an i64 time,
//   i32 key's length, key, i32 value's length, value
// A message whose attributes name a compression is a wrapper: its value is a compressed set.
//
// Source:  Apache Kafka's documentation, "Old Message Format".
// Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "base/bytes.hpp"
#include "base/cost.hpp"
#include "base/result.hpp"
#include "records/message.hpp"

namespace bellwether::records {

// Returns whether `bytes` say that they have format 0 or 1. All formats have their number in the same place.
bool is_message_set(std::span<const std::byte> bytes);

// Returns one batch without compression that has all messages of `set`, with wrappers unpacked. Messages without a time get `now_ms`.
// Errors: `message_size` if the batch would be larger than `bytes_max`, and `bad_message` for everything else.
Result<Bytes> batch_of_message_set(std::span<const std::byte> set, std::int64_t now_ms,
                                   std::size_t bytes_max);

// Returns the most that `batch_of_message_set` can cost. Cost: that of going through 64 KiB at most.
Cost cost_to_convert(std::span<const std::byte> set);

enum class OldFormat : std::uint8_t { without_time = 0, with_time = 1 };

// Returns how many bytes `append_to_message_set` would append.
std::size_t bytes_in_message_set(const Message& message, OldFormat format);
// Appends `message` to `set`, without compression. The formats have no place for headers, so these are left out.
void append_to_message_set(std::string& set, const Message& message, Offset offset, OldFormat format);

}  // namespace bellwether::records
