// records/fields.hpp: reads and writes the integers, varints and byte strings of Kafka's message formats.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>

#include "base/little_endian.hpp"
#include "records/message.hpp"

namespace bellwether::records {

// The byte positions of the fields in a batch header (batch.hpp).
namespace at {
constexpr std::size_t length = 8;
constexpr std::size_t epoch = 12;
constexpr std::size_t format = 16;
constexpr std::size_t crc = 17;
constexpr std::size_t attributes = 21;
constexpr std::size_t last_offset = 23;
constexpr std::size_t base_time = 27;
constexpr std::size_t max_time = 35;
constexpr std::size_t producer = 43;
constexpr std::size_t producer_epoch = 51;
constexpr std::size_t sequence = 53;
constexpr std::size_t count = 57;
}  // namespace at

constexpr std::int8_t batch_format = 2;
constexpr unsigned compression_bits = 7;
constexpr unsigned one_time_bit = 8;
constexpr unsigned transactional_bit = 16;
constexpr unsigned control_bit = 32;
// In the smallest message, seven fields take one byte each: the length, the attributes, the timestamp and
// offset deltas, the key and value lengths, and the header count.
constexpr std::size_t message_bytes_min = 7;

std::uint32_t crc32c(std::span<const std::byte> bytes);

inline std::string_view text_of(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

template <std::integral T>
T load_big_endian(const void* from) {
  std::uint64_t value = 0;
  for (std::size_t place = 0; place < sizeof(T); ++place)
    value = value << 8 | static_cast<const unsigned char*>(from)[place];
  return static_cast<T>(value);
}

template <std::integral T>
void store_big_endian(void* to, std::type_identity_t<T> value) {
  auto rest = static_cast<std::make_unsigned_t<T>>(value);
  for (std::size_t place = sizeof(T); place-- > 0; rest = static_cast<decltype(rest)>(rest >> 8)) {
    static_cast<unsigned char*>(to)[place] = static_cast<unsigned char>(rest);
  }
}

template <std::integral T>
void append_big_endian(std::string& to, std::type_identity_t<T> value) {
  char bytes[sizeof(T)];
  store_big_endian<T>(bytes, value);
  to.append(bytes, sizeof bytes);
}

// Zigzag encoding moves the sign to the lowest bit, so that small negative numbers also have short varints.
constexpr std::uint64_t zigzag(std::int64_t value) {
  return static_cast<std::uint64_t>(value) << 1 ^ static_cast<std::uint64_t>(value >> 63);
}

constexpr std::size_t varint_bytes(std::int64_t value) {
  std::size_t bytes = 1;
  for (std::uint64_t rest = zigzag(value); rest >= 0x80; rest >>= 7) ++bytes;
  return bytes;
}

inline void append_varint(std::string& to, std::int64_t value) {
  std::uint64_t rest = zigzag(value);
  for (; rest >= 0x80; rest >>= 7) to.push_back(static_cast<char>(rest | 0x80));
  to.push_back(static_cast<char>(rest));
}

inline std::int64_t length_field_of(OptionalBytes bytes) {
  return bytes ? static_cast<std::int64_t>(bytes->size()) : -1;
}

// Removes the first message from a plain batch and returns it. Returns nullopt if no complete message is left.
inline OptionalBytes take_plain(std::span<const std::byte>& group) {
  constexpr std::size_t length_bytes = sizeof(std::uint32_t);
  if (group.size() < length_bytes) return std::nullopt;
  const std::size_t length = load_little_endian<std::uint32_t>(group.data());
  if (length > group.size() - length_bytes) return std::nullopt;
  const std::string_view message = text_of(group.subspan(length_bytes, length));
  group = group.subspan(length_bytes + length);
  return message;
}

// Reads consecutive fields from untrusted bytes. After the first truncated or invalid field, every read
// returns zero or an empty value, so the caller needs to check `is_good` only once, at the end.
class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : rest_(bytes) {}

  bool is_good() const { return is_good_; }
  std::string_view rest() const { return rest_; }

  std::string_view bytes(std::int64_t length) {
    if (length < 0 || static_cast<std::uint64_t>(length) > rest_.size()) return fail<std::string_view>();
    const std::string_view taken = rest_.substr(0, static_cast<std::size_t>(length));
    rest_.remove_prefix(taken.size());
    return taken;
  }

  OptionalBytes optional_bytes(std::int64_t length) { return length == -1 ? OptionalBytes() : bytes(length); }

  template <std::integral T>
  T fixed() {
    const std::string_view taken = bytes(sizeof(T));
    return taken.empty() ? T{0} : load_big_endian<T>(taken.data());
  }

  std::int64_t varint(std::size_t bytes_max = 10) {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 7 * bytes_max && !rest_.empty(); shift += 7) {
      const auto byte = static_cast<unsigned char>(rest_.front());
      rest_.remove_prefix(1);
      value |= std::uint64_t{byte & 0x7fU} << shift;
      if (byte < 0x80) return static_cast<std::int64_t>(value >> 1) ^ -static_cast<std::int64_t>(value & 1);
    }
    return fail<std::int64_t>();
  }

 private:
  template <typename T>
  T fail() {
    is_good_ = false;
    rest_ = {};
    return {};
  }

  std::string_view rest_;
  bool is_good_ = true;
};

}  // namespace bellwether::records
