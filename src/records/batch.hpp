// records/batch.hpp: reads and validates the header of a Kafka record batch without decompressing the batch
// (KA4).
//
// The header of format 2, with Kafka's field names. All integers are big-endian.
//    0  i64 baseOffset             21  i16 attributes         51  i16 producerEpoch
//    8  i32 batchLength            23  i32 lastOffsetDelta    53  i32 baseSequence
//   12  i32 partitionLeaderEpoch   27  i64 baseTimestamp      57  i32 number of records
//   16  i8  magic (2)              35  i64 maxTimestamp       61  the records, compressed as a whole
//   17  u32 crc (CRC-32C)          43  i64 producerId
// batchLength and crc each cover all bytes after their own field. In the attributes, bits 0 to 2 select the
// compression, bit 3 gives every record the maxTimestamp (LogAppendTime), bit 4 marks a transactional batch,
// and bit 5 a control batch. The code calls a record a message; unpacked.hpp has its format.
//
// Source:  Apache Kafka's documentation, "Message Format".
// Threads: any.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "base/bytes.hpp"
#include "base/cost.hpp"
#include "base/result.hpp"
#include "protocol/ids.hpp"
#include "protocol/limits.hpp"

namespace bellwether::records {

constexpr std::size_t batch_header_bytes = 61;
constexpr std::size_t fetch_head_bytes = 16;
// A batch is rejected if its messages decompress to more than this (KA4).
constexpr std::size_t unpacked_bytes_max = 64 * limits::mib;

// This value stands for a missing timestamp.
constexpr std::int64_t no_time = -1;

// The values are those of the compression bits in the attributes.
enum class Compression : std::uint8_t { none, gzip, snappy, lz4, zstd };

struct BatchHeader {
  // A valid batch has at least one message.
  std::uint32_t count = 0;
  Compression compression = Compression::none;
  // The id is negative if the producer is not idempotent (KA6).
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  std::int32_t base_sequence = -1;
  bool is_transactional = false;
  bool is_control = false;
  // If set, every message has the timestamp `max_time_ms` instead of its own (LogAppendTime).
  bool has_one_time = false;
  std::int64_t base_time_ms = no_time;
  std::int64_t max_time_ms = no_time;
  // The batch spans this many offsets. Only compaction makes batches with more offsets than messages (RT18).
  std::uint32_t offsets = 0;
};

// Returns the header of `batch`, which must be exactly one batch. Validates the length, format, compression,
// count and last offset. The CRC is not verified, so use this for batches that were validated on arrival.
// Cost:   constant.
// Errors: `bad_message`, with a text that names the invalid field.
Result<BatchHeader> read_header(std::span<const std::byte> batch);

// Like `read_header`, but also verifies the CRC, and that each offset has a message.
// `check_messages` validates the messages themselves (KA4).
// Cost: about 0.1 ms per MiB.
Result<BatchHeader> check_batch(std::span<const std::byte> batch);

// Returns a copy of a valid batch in which every message has this timestamp (LogAppendTime).
Bytes with_append_time(const Bytes& batch, std::int64_t time_ms);

// Returns the bytes that replace the first `fetch_head_bytes` of a stored batch in a Fetch response: the base
// offset, the length, and the leader epoch -1 (KA2). The CRC does not cover these fields, so the rest of the
// batch is sent as it is stored.
std::array<std::byte, fetch_head_bytes> fetch_head(Offset first, std::size_t batch_bytes);

}  // namespace bellwether::records
