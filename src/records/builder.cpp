#include "records/builder.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/assert.hpp"
#include "records/compression.hpp"
#include "records/fields.hpp"

namespace bellwether::records {
namespace {

std::size_t bytes_with_length(OptionalBytes bytes) {
  return varint_bytes(length_field_of(bytes)) + (bytes ? bytes->size() : 0);
}

void append_with_length(std::string& to, OptionalBytes bytes) {
  append_varint(to, length_field_of(bytes));
  if (bytes) to.append(*bytes);
}

// Returns the value of a message's length field, which does not count the field itself.
std::int64_t length_in_batch(const Message& message, std::int64_t time_delta_ms, std::uint32_t position) {
  std::size_t bytes = 1 + varint_bytes(time_delta_ms) + varint_bytes(position) +
                      bytes_with_length(message.key) + bytes_with_length(message.value) +
                      varint_bytes(static_cast<std::int64_t>(message.headers.size()));
  for (const Header& header : message.headers)
    bytes += bytes_with_length(header.name) + bytes_with_length(header.value);
  return static_cast<std::int64_t>(bytes);
}

}  // namespace

BatchBuilder::BatchBuilder(std::size_t bytes_expected) {
  batch_.reserve(std::max(bytes_expected, batch_header_bytes));
  batch_.resize(batch_header_bytes);
}

void BatchBuilder::add(const Message& message, std::uint32_t offset_delta) {
  if (count_ == 0) base_time_ms_ = max_time_ms_ = message.time_ms;
  max_time_ms_ = std::max(max_time_ms_, message.time_ms);
  // The subtraction is unsigned, because timestamps from a client can make it overflow.
  const auto time_delta_ms = static_cast<std::int64_t>(static_cast<std::uint64_t>(message.time_ms) -
                                                       static_cast<std::uint64_t>(base_time_ms_));
  append_varint(batch_, length_in_batch(message, time_delta_ms, offset_delta));
  batch_.push_back('\0');
  append_varint(batch_, time_delta_ms);
  append_varint(batch_, offset_delta);
  ++count_;
  offsets_ = offset_delta + 1;
  append_with_length(batch_, message.key);
  append_with_length(batch_, message.value);
  append_varint(batch_, static_cast<std::int64_t>(message.headers.size()));
  for (const Header& header : message.headers) {
    append_with_length(batch_, header.name);
    append_with_length(batch_, header.value);
  }
}

Bytes BatchBuilder::finish(Offset first, const BatchHeader& like) && {
  BELLWETHER_ASSERT(count_ > 0);
  if (like.compression != Compression::none) {
    batch_ = batch_.substr(0, batch_header_bytes) +
             compress(like.compression, std::string_view(batch_).substr(batch_header_bytes));
  }
  char* const header = batch_.data();
  std::memcpy(header, fetch_head(first, batch_.size()).data(), fetch_head_bytes);
  header[at::format] = batch_format;
  const unsigned attributes = static_cast<unsigned>(like.compression) |
                              (like.has_one_time ? one_time_bit : 0) |
                              (like.is_control ? transactional_bit | control_bit : 0);
  store_big_endian<std::uint16_t>(header + at::attributes, static_cast<std::uint16_t>(attributes));
  store_big_endian<std::uint32_t>(header + at::last_offset, offsets_ - 1);
  store_big_endian<std::int64_t>(header + at::base_time, base_time_ms_);
  store_big_endian<std::int64_t>(header + at::max_time, max_time_ms_);
  store_big_endian<std::int64_t>(header + at::producer, like.producer_id);
  store_big_endian<std::int16_t>(header + at::producer_epoch, like.producer_epoch);
  store_big_endian<std::int32_t>(header + at::sequence, like.base_sequence);
  store_big_endian<std::uint32_t>(header + at::count, count_);
  store_big_endian<std::uint32_t>(header + at::crc,
                                  crc32c(std::as_bytes(std::span(batch_)).subspan(at::attributes)));
  return Bytes::of(std::move(batch_));
}

MadeBatch batch_of_plain(const PlainSlice& slice) {
  std::span<const std::byte> rest = slice.group;
  for (std::uint32_t skipped = 0; skipped < slice.skip; ++skipped) {
    if (!take_plain(rest)) return {};
  }
  // A message is five or six bytes larger in a record batch than in a plain batch, which adds about an eighth to a short line.
  BatchBuilder builder(
      std::min(slice.bytes_max, batch_header_bytes + rest.size() + rest.size() / 8 + message_bytes_min));
  Message message{.time_ms = static_cast<std::int64_t>(slice.time_ms)};
  while ((message.value = take_plain(rest))) {
    const std::int64_t length = length_in_batch(message, 0, builder.count());
    if (builder.count() > 0 &&
        builder.bytes() + varint_bytes(length) + static_cast<std::size_t>(length) > slice.bytes_max)
      break;
    builder.add(message);
  }
  const std::uint32_t count = builder.count();
  if (count == 0) return {};
  return {std::move(builder).finish(slice.group_offset + slice.skip), count};
}

}  // namespace bellwether::records
