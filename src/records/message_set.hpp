// records/message_set.hpp: converts between record batches and the message sets of Kafka's old formats 0 and
// 1 (KA5). Produce versions 0 to 2 carry message sets. Fetch versions 0 and 1 return format 0, and versions 2
// and 3 return format 1.
//
// A message set is a sequence of messages. All integers are big-endian, and a length of -1 means null:
//   i64 offset, i32 length of the rest, u32 CRC-32 of the rest, i8 magic (the format), i8 attributes,
//   i64 timestamp (format 1 only), i32 key length, key, i32 value length, value
// A message whose attributes select a compression is a wrapper: its value is a compressed message set.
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

// Returns whether the magic byte is 0 or 1. That byte has the same position in all formats.
bool is_message_set(std::span<const std::byte> bytes);

// Returns one uncompressed batch with all messages of `set`, including those inside wrappers. Messages
// without a timestamp get `now_ms`.
// Errors: `message_size` if the batch would exceed `bytes_max`, or the wrappers decompress to more than
//         `unpacked_bytes_max`; otherwise `bad_message`.
Result<Bytes> batch_of_message_set(std::span<const std::byte> set, std::int64_t now_ms,
                                   std::size_t bytes_max);

// Estimates the cost of `batch_of_message_set`. The estimate scans at most 64 KiB: a larger set is judged by
// its size alone.
Cost cost_to_convert(std::span<const std::byte> set);

enum class OldFormat : std::uint8_t { without_time = 0, with_time = 1 };

// Returns how many bytes `append_to_message_set` would append.
std::size_t bytes_in_message_set(const Message& message, OldFormat format);
// Appends `message` to `set`, uncompressed. Headers are dropped, because the old formats do not have them.
void append_to_message_set(std::string& set, const Message& message, Offset offset, OldFormat format);

}  // namespace bellwether::records
