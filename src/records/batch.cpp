#include "records/batch.hpp"

#include <isa-l/crc.h>

#include <climits>
#include <string>

#include "base/assert.hpp"
#include "records/fields.hpp"

namespace bellwether::records {
namespace {

auto corrupt_batch(const std::string& why) { return failure(std::errc::bad_message, why); }

auto wrong_last_offset(std::int64_t count, std::int64_t last) {
  return corrupt_batch("the batch has " + std::to_string(count) + " messages, but its last offset is " +
                       std::to_string(last));
}

}  // namespace

std::uint32_t crc32c(std::span<const std::byte> bytes) {
  BELLWETHER_ASSERT(bytes.size() <= INT_MAX);
  // The cast is safe because ISA-L only reads the bytes. ISA-L also expects the caller to invert the initial
  // value and the result.
  auto* const data = reinterpret_cast<unsigned char*>(const_cast<std::byte*>(bytes.data()));
  return ~crc32_iscsi(data, static_cast<int>(bytes.size()), ~0U);
}

Result<BatchHeader> read_header(std::span<const std::byte> batch) {
  using std::to_string;
  const std::byte* const header = batch.data();
  if (batch.size() > at::format && load_big_endian<std::int8_t>(header + at::format) != batch_format) {
    return corrupt_batch("the batch has format " +
                         to_string(load_big_endian<std::int8_t>(header + at::format)) + " instead of 2");
  }
  if (batch.size() < batch_header_bytes)
    return corrupt_batch("the batch has " + to_string(batch.size()) + " bytes, less than its header");
  const std::int64_t said_bytes =
      std::int64_t{load_big_endian<std::int32_t>(header + at::length)} + std::int64_t{at::epoch};
  if (said_bytes != static_cast<std::int64_t>(batch.size()) || said_bytes > INT_MAX) {
    return corrupt_batch("the batch says that it has " + to_string(said_bytes) + " bytes, but " +
                         to_string(batch.size()) + " came; send exactly one batch for a partition");
  }
  const unsigned attributes = load_big_endian<std::uint16_t>(header + at::attributes);
  const auto compression = static_cast<Compression>(attributes & compression_bits);
  if (compression > Compression::zstd) {
    return corrupt_batch("the batch has the unknown compression " + to_string(attributes & compression_bits));
  }
  // Each message consumes an offset, so a batch may not claim more messages than its bytes can hold.
  const std::size_t room =
      compression == Compression::none ? batch.size() - batch_header_bytes : unpacked_bytes_max;
  const auto count = load_big_endian<std::int32_t>(header + at::count);
  if (count < 1 || static_cast<std::size_t>(count) > room / message_bytes_min) {
    return corrupt_batch("the batch cannot have " + to_string(count) + " messages, as it says");
  }
  const auto last = load_big_endian<std::int32_t>(header + at::last_offset);
  if (last < count - 1) return wrong_last_offset(count, last);
  return BatchHeader{.count = static_cast<std::uint32_t>(count),
                     .compression = compression,
                     .producer_id = load_big_endian<std::int64_t>(header + at::producer),
                     .producer_epoch = load_big_endian<std::int16_t>(header + at::producer_epoch),
                     .base_sequence = load_big_endian<std::int32_t>(header + at::sequence),
                     .is_transactional = (attributes & transactional_bit) != 0,
                     .is_control = (attributes & control_bit) != 0,
                     .has_one_time = (attributes & one_time_bit) != 0,
                     .base_time_ms = load_big_endian<std::int64_t>(header + at::base_time),
                     .max_time_ms = load_big_endian<std::int64_t>(header + at::max_time),
                     .offsets = static_cast<std::uint32_t>(last) + 1};
}

Result<BatchHeader> check_batch(std::span<const std::byte> batch) {
  auto header = read_header(batch);
  if (header && header->offsets != header->count)
    return wrong_last_offset(header->count, header->offsets - 1);
  if (header &&
      crc32c(batch.subspan(at::attributes)) != load_big_endian<std::uint32_t>(batch.data() + at::crc)) {
    return corrupt_batch("the batch does not match its CRC, so it was damaged in transit; send it again");
  }
  return header;
}

Bytes with_append_time(const Bytes& batch, std::int64_t time_ms) {
  std::string copy(batch.text());
  const unsigned attributes = load_big_endian<std::uint16_t>(batch.data() + at::attributes);
  store_big_endian<std::uint16_t>(&copy[at::attributes],
                                  static_cast<std::uint16_t>(attributes | one_time_bit));
  store_big_endian<std::int64_t>(&copy[at::max_time], time_ms);
  store_big_endian<std::uint32_t>(&copy[at::crc],
                                  crc32c(std::as_bytes(std::span(copy)).subspan(at::attributes)));
  return Bytes::of(std::move(copy));
}

std::array<std::byte, fetch_head_bytes> fetch_head(Offset first, std::size_t batch_bytes) {
  std::array<std::byte, fetch_head_bytes> head{};
  store_big_endian<std::uint64_t>(head.data(), first);
  store_big_endian<std::uint32_t>(head.data() + at::length,
                                  static_cast<std::uint32_t>(batch_bytes - at::epoch));
  store_big_endian<std::int32_t>(head.data() + at::epoch, -1);
  return head;
}

}  // namespace bellwether::records
