#include "records/message_set.hpp"

#include <zlib.h>

#include <utility>

#include "records/builder.hpp"
#include "records/compression.hpp"
#include "records/fields.hpp"

namespace bellwether::records {
namespace {

// The smallest message has only the offset, length, CRC, magic, attributes, and the key and value lengths.
constexpr std::size_t old_message_bytes_min = 26;

auto corrupt_set(const std::string& why) { return failure(std::errc::bad_message, why); }

std::uint32_t crc32_of(std::string_view bytes) {
  return static_cast<std::uint32_t>(crc32_z(0, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()));
}

struct OldMessage {
  OldFormat format = OldFormat::without_time;
  Compression compression = Compression::none;
  Message message;
};

// Reads the next message of `set`. The offset field is ignored, because a message's position determines its
// offset.
Result<OldMessage> read_old_message(FieldReader& set) {
  set.fixed<std::int64_t>();
  FieldReader fields(set.bytes(set.fixed<std::int32_t>()));
  const auto crc = fields.fixed<std::uint32_t>();
  if (!fields.is_good()) return corrupt_set("a message of the set is cut short");
  if (crc != crc32_of(fields.rest()))
    return corrupt_set("a message does not match its CRC, so it was damaged in transit; send it again");
  OldMessage old;
  old.format = static_cast<OldFormat>(fields.fixed<std::uint8_t>());
  if (old.format > OldFormat::with_time)
    return corrupt_set("a message of the set has neither format 0 nor format 1");
  old.compression = static_cast<Compression>(fields.fixed<std::uint8_t>() & compression_bits);
  if (old.format == OldFormat::with_time) old.message.time_ms = fields.fixed<std::int64_t>();
  old.message.key = fields.optional_bytes(fields.fixed<std::int32_t>());
  old.message.value = fields.optional_bytes(fields.fixed<std::int32_t>());
  if (!fields.is_good() || !fields.rest().empty()) return corrupt_set("a message of the set is malformed");
  return old;
}

class SetConverter {
 public:
  SetConverter(std::int64_t now_ms, std::size_t bytes_max) : now_ms_(now_ms), bytes_max_(bytes_max) {}

  Result<Bytes> convert(std::string_view set) && {
    for (FieldReader messages(set); !messages.rest().empty();) {
      auto old = read_old_message(messages);
      if (!old) return std::unexpected(old.error());
      const auto added = old->compression == Compression::none ? add(old->message) : add_wrapped(*old);
      if (!added) return std::unexpected(added.error());
    }
    if (builder_.count() == 0) return corrupt_set("the set has no message");
    return std::move(builder_).finish();
  }

 private:
  Result<void> add(Message& message) {
    if (message.time_ms < 0) message.time_ms = now_ms_;
    builder_.add(message);
    if (builder_.bytes() <= bytes_max_) return {};
    return failure(std::errc::message_size,
                   "the messages have more than " + std::to_string(bytes_max_) +
                       " bytes without compression; send fewer at once, or use a newer client");
  }

  Result<void> add_wrapped(const OldMessage& wrapper) {
    std::string_view packed = wrapper.message.value.value_or("");
    std::string mended;
    if (wrapper.compression == Compression::lz4 && wrapper.format == OldFormat::without_time)
      packed = mended = with_mended_lz4_header(packed);
    const auto plain = decompress(wrapper.compression, packed, unpacked_bytes_left_);
    if (!plain)
      return failure(plain.error().code, "a compressed message cannot be read: " + plain.error().what);
    unpacked_bytes_left_ -= plain->size();
    for (FieldReader messages(*plain); !messages.rest().empty();) {
      auto old = read_old_message(messages);
      if (!old) return std::unexpected(old.error());
      if (old->compression != Compression::none)
        return corrupt_set("a compressed message has another compressed one inside");
      if (auto added = add(old->message); !added) return added;
    }
    return {};
  }

  std::int64_t now_ms_;
  std::size_t bytes_max_;
  // All wrappers of a set share one limit on their decompressed size.
  std::size_t unpacked_bytes_left_ = unpacked_bytes_max;
  BatchBuilder builder_;
};

void append_old_bytes(std::string& set, OptionalBytes bytes) {
  append_big_endian<std::int32_t>(set, static_cast<std::int32_t>(length_field_of(bytes)));
  if (bytes) set.append(*bytes);
}

}  // namespace

bool is_message_set(std::span<const std::byte> bytes) {
  return bytes.size() > at::format && static_cast<OldFormat>(bytes[at::format]) <= OldFormat::with_time;
}

Result<Bytes> batch_of_message_set(std::span<const std::byte> set, std::int64_t now_ms,
                                   std::size_t bytes_max) {
  return SetConverter(now_ms, bytes_max).convert(text_of(set));
}

Cost cost_to_convert(std::span<const std::byte> set) {
  constexpr std::size_t looked_at_bytes_max = 64 * limits::kib;
  if (set.size() > looked_at_bytes_max)
    return {.records = set.size() / old_message_bytes_min, .bytes = set.size()};
  Cost cost;
  for (FieldReader messages(text_of(set)); !messages.rest().empty();) {
    messages.fixed<std::int64_t>();
    const std::string_view message = messages.bytes(messages.fixed<std::int32_t>());
    // The attributes follow the CRC and the magic byte.
    constexpr std::size_t attributes_at = 5;
    if (message.size() <= attributes_at) break;
    const auto compression =
        static_cast<Compression>(static_cast<unsigned char>(message[attributes_at]) & compression_bits);
    cost += {.records = 1, .bytes = message.size() * growth_max(compression)};
  }
  return cost;
}

std::size_t bytes_in_message_set(const Message& message, OldFormat format) {
  return old_message_bytes_min + (format == OldFormat::with_time ? sizeof message.time_ms : 0) +
         message.key.value_or("").size() + message.value.value_or("").size();
}

void append_to_message_set(std::string& set, const Message& message, Offset offset, OldFormat format) {
  append_big_endian<std::uint64_t>(set, offset);
  const std::size_t length =
      bytes_in_message_set(message, format) - sizeof(std::uint64_t) - sizeof(std::uint32_t);
  append_big_endian<std::uint32_t>(set, static_cast<std::uint32_t>(length));
  const std::size_t crc_at = set.size();
  append_big_endian<std::uint32_t>(set, 0);
  set.push_back(static_cast<char>(format));
  set.push_back('\0');
  if (format == OldFormat::with_time) append_big_endian<std::int64_t>(set, message.time_ms);
  append_old_bytes(set, message.key);
  append_old_bytes(set, message.value);
  store_big_endian<std::uint32_t>(set.data() + crc_at,
                                  crc32_of(std::string_view(set).substr(crc_at + sizeof(std::uint32_t))));
}

}  // namespace bellwether::records
