// records/batch.hpp: the header of one of Kafka's record batches, which is read and checked without unpacking the batch (KA4).
//
// Format 2, all integers big-endian:
//    0  i64 first offset     8  i32 length of all that follows this field   12  i32 leader's epoch   16  i8 format (2)
//   17  u32 CRC-32C of all that follows this field   21  i16 attributes   23  i32 last offset, counted from the first
//   27  i64 first time   35  i64 greatest time   43  i64 producer   51  i16 producer's epoch   53  i32 first sequence
//   57  i32 count
// and then the messages, compressed as a whole (unpacked.hpp). Attributes: bits 0 to 2 name the compression, 8 says that all messages
// have the greatest time, 16 that the batch is part of a transaction, and 32 that it is a transaction's marker.
//
// Source:  Apache Kafka's documentation, "Message Format".
// Threads: any.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "base/cost.hpp"
#include "base/result.hpp"
#include "protocol/ids.hpp"
#include "protocol/limits.hpp"

namespace bellwether::records {

constexpr std::size_t batch_header_bytes = 61;
constexpr std::size_t fetch_head_bytes = 16;
// A batch that unpacks to more is refused (KA4).
constexpr std::size_t unpacked_bytes_max = 64 * limits::mib;

// The time of a message that has none.
constexpr std::int64_t no_time = -1;

// The numbers are those of the format.
enum class Compression : std::uint8_t { none, gzip, snappy, lz4, zstd };

struct BatchHeader {
  // At least 1.
  std::uint32_t count = 0;
  Compression compression = Compression::none;
  // Negative if the producer does not number its messages (KA6).
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  std::int32_t base_sequence = -1;
  bool is_transactional = false;
  bool is_control = false;
  // The messages' own times do not count: each has `max_time_ms`.
  bool has_one_time = false;
  std::int64_t base_time_ms = no_time;
  std::int64_t max_time_ms = no_time;
};

// Returns the header of `batch`, which has to be exactly one batch. Checks length, format, compression, count and last offset, but not
// the CRC, so it is for batches that were checked when they came. Cost: constant.
// Errors: `bad_message`, with a sentence that says what does not fit.
Result<BatchHeader> read_header(std::span<const std::byte> batch);

// Does the same and checks the CRC, too; `check_messages` does the rest of KA4. Cost: about 0.1 ms for each MiB.
Result<BatchHeader> check_batch(std::span<const std::byte> batch);

// Returns what a consumer gets in the place of the first `fetch_head_bytes` of a stored batch of `batch_bytes`: the first offset, the
// length, and the epoch -1 (KA2). The CRC does not cover these, so the rest is sent as it is stored.
std::array<std::byte, fetch_head_bytes> fetch_head(Offset first, std::size_t batch_bytes);

}  // namespace bellwether::records
