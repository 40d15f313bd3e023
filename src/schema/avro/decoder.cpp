#include "schema/avro/decoder.hpp"

#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "base/hex.hpp"
#include "base/little_endian.hpp"
#include "schema/decoded_json.hpp"
#include "schema/walk_budget.hpp"

namespace bellwether::schema::avro {
namespace {

// Removes a zigzag varint from the front. Returns nullopt, and removes nothing, if it is cut off or exceeds 64 bits.
std::optional<std::int64_t> take_zigzag(std::string_view& bytes) {
  constexpr std::size_t last = 9;
  std::uint64_t value = 0;
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    const std::uint64_t byte = static_cast<std::uint8_t>(bytes[at]);
    if (at == last && byte > 1) break;
    value |= (byte & 0x7F) << (7 * at);
    if (byte >= 0x80) continue;
    bytes.remove_prefix(at + 1);
    return static_cast<std::int64_t>((value >> 1) ^ (0 - (value & 1)));
  }
  return std::nullopt;
}

// The write_ functions return false if the logical type has no form for the value, which is then shown plainly.
bool write_logical_integer(DecodedJson& json, const LogicalType& logical, std::int64_t value) {
  if (logical.form == LogicalType::Form::none) return false;
  if (logical.form == LogicalType::Form::date) return json.date(value);
  const std::int64_t unit = logical.units_per_second;
  const bool rounds_down = value % unit < 0;
  const std::int64_t seconds = value / unit - (rounds_down ? 1 : 0);
  const std::int64_t nanoseconds = (value % unit + (rounds_down ? unit : 0)) * (1'000'000'000 / unit);
  if (logical.form == LogicalType::Form::time) return json.time_of_day(seconds, nanoseconds);
  return json.timestamp(
      seconds, nanoseconds,
      logical.form == LogicalType::Form::timestamp ? DecodedJson::Zone::utc : DecodedJson::Zone::local);
}

// The bytes hold the unscaled number as Avro's `bytes`, and then the scale as an `int`.
bool write_big_decimal(DecodedJson& json, std::string_view bytes) {
  const auto length = take_zigzag(bytes);
  if (!length || *length < 0 || std::cmp_greater(*length, bytes.size())) return false;
  const std::string_view unscaled = bytes.substr(0, static_cast<std::size_t>(*length));
  bytes.remove_prefix(unscaled.size());
  const auto scale = take_zigzag(bytes);
  return scale && std::in_range<std::int32_t>(*scale) && bytes.empty() &&
         json.decimal(unscaled, static_cast<std::int32_t>(*scale));
}

bool write_logical_bytes(DecodedJson& json, const LogicalType& logical, std::string_view bytes) {
  if (logical.form == LogicalType::Form::decimal) return json.decimal(bytes, logical.scale);
  if (logical.form == LogicalType::Form::big_decimal) return write_big_decimal(json, bytes);
  if (logical.form != LogicalType::Form::uuid) return false;
  std::string text = hex_of_bytes(bytes);
  for (const std::size_t at : {20U, 16U, 12U, 8U}) text.insert(at, 1, '-');
  json.string(text);
  return true;
}

// Each function returns false or nullopt once the decoder has to stop.
class ValueDecoder {
 public:
  explicit ValueDecoder(std::string_view payload) : payload_bytes_(payload.size()), rest_(payload) {}

  Decoded run(const Type& type) {
    // Confluent's serializers write a value whose whole schema is `bytes` without its length.
    const bool is_complete = type.kind == Kind::bytes ? decode_bytes(type, take(rest_.size())) : decode(type);
    if (is_complete && !rest_.empty()) {
      fail("the value ends here, but the payload has " + std::to_string(payload_bytes_) + " bytes");
    }
    return json_.finish(std::move(error_));
  }

 private:
  bool fail(const std::string& cause) {
    error_ = path_.describe(cause + " (at byte " + std::to_string(payload_bytes_ - rest_.size()) + ")");
    return false;
  }

  bool decode(const Type& type) {
    if (json_.is_full()) return false;
    if (!budget_.spend()) return fail("the value " + budget_.excess().value_or(""));
    switch (type.kind) {
      case Kind::null:
        json_.null();
        return true;
      case Kind::boolean:
        return decode_boolean();
      case Kind::int32:
      case Kind::int64:
        return decode_integer(type);
      case Kind::float32:
        return decode_floating<float, std::uint32_t>();
      case Kind::float64:
        return decode_floating<double, std::uint64_t>();
      case Kind::bytes:
      case Kind::string:
        return decode_bytes(type, take_with_length());
      case Kind::fixed:
        return decode_bytes(type, take(type.size_bytes));
      case Kind::enumeration: {
        const auto position = take_position(type, type.symbols.size());
        if (position) json_.string(type.symbols[*position]);
        return position.has_value();
      }
      case Kind::union_of: {
        const auto position = take_position(type, type.children.size());
        return position && decode(*type.children[*position]);
      }
      case Kind::record:
        return decode_record(type);
      case Kind::array:
      case Kind::map:
        return decode_blocks(type);
    }
    return false;
  }

  bool decode_boolean() {
    const auto bytes = take(1);
    if (!bytes) return false;
    if (bytes->front() != 0 && bytes->front() != 1) return fail("a boolean is neither 0 nor 1");
    json_.boolean(bytes->front() == 1);
    return true;
  }

  bool decode_integer(const Type& type) {
    const auto value = take_long();
    if (!value) return false;
    if (type.kind == Kind::int32 && !std::in_range<std::int32_t>(*value)) {
      return fail(std::to_string(*value) + " is out of range for an int");
    }
    if (!write_logical_integer(json_, type.logical, *value)) json_.integer(*value);
    return true;
  }

  template <typename Float, typename Bits>
  bool decode_floating() {
    const auto bytes = take(sizeof(Bits));
    if (!bytes) return false;
    json_.number(
        std::bit_cast<Float>(load_little_endian<Bits>(reinterpret_cast<const std::byte*>(bytes->data()))));
    return true;
  }

  bool decode_bytes(const Type& type, std::optional<std::string_view> bytes) {
    if (!bytes) return false;
    if (type.kind == Kind::string) {
      json_.string(*bytes);
    } else if (!write_logical_bytes(json_, type.logical, *bytes)) {
      json_.bytes(*bytes);
    }
    return true;
  }

  bool decode_record(const Type& record) {
    const WalkBudget::Level level(budget_);
    json_.open_object();
    for (const Field& field : record.fields) {
      const FieldPath::Step step(path_, field.name);
      json_.key(field.name);
      if (!decode(*field.type)) return false;
    }
    json_.close_object();
    return true;
  }

  // An item may take no bytes, so the payload does not bound a count. The limits on the output and the steps do.
  bool decode_blocks(const Type& type) {
    const WalkBudget::Level level(budget_);
    const bool is_map = type.kind == Kind::map;
    is_map ? json_.open_object() : json_.open_array();
    for (;;) {
      const auto count = take_block_count();
      if (!count) return false;
      if (*count == 0) break;
      for (std::uint64_t item = 0; item < *count; ++item) {
        if ((is_map && !decode_key()) || !decode(*type.children.front())) return false;
      }
    }
    is_map ? json_.close_object() : json_.close_array();
    return true;
  }

  bool decode_key() {
    const auto key = take_with_length();
    if (key) json_.key(*key);
    return key.has_value();
  }

  // A negative count is followed by the block's size in bytes, which only helps a reader that skips the block.
  std::optional<std::uint64_t> take_block_count() {
    const auto count = take_long();
    if (!count || (*count < 0 && !take_long())) return std::nullopt;
    const auto bits = static_cast<std::uint64_t>(*count);
    return *count < 0 ? 0 - bits : bits;
  }

  std::optional<std::size_t> take_position(const Type& type, std::size_t count) {
    const auto position = take_long();
    if (!position) return std::nullopt;
    if (*position >= 0 && std::cmp_less(*position, count)) return static_cast<std::size_t>(*position);
    fail("the " + describe(type) + " has no position " + std::to_string(*position));
    return std::nullopt;
  }

  std::optional<std::int64_t> take_long() {
    const auto value = take_zigzag(rest_);
    constexpr std::size_t varint_bytes_max = 10;
    if (!value)
      fail(rest_.size() < varint_bytes_max ? "the payload ends too early" : "an integer exceeds 64 bits");
    return value;
  }

  std::optional<std::string_view> take_with_length() {
    const auto length = take_long();
    if (!length) return std::nullopt;
    if (*length >= 0) return take(static_cast<std::uint64_t>(*length));
    fail("the length " + std::to_string(*length) + " is negative");
    return std::nullopt;
  }

  std::optional<std::string_view> take(std::uint64_t count) {
    if (count > rest_.size()) {
      fail("the payload ends too early");
      return std::nullopt;
    }
    const std::string_view bytes = rest_.substr(0, count);
    rest_.remove_prefix(bytes.size());
    return bytes;
  }

  std::size_t payload_bytes_;
  std::string_view rest_;
  DecodedJson json_;
  WalkBudget budget_;
  FieldPath path_;
  std::optional<std::string> error_;
};

}  // namespace

Decoded decode_value(const Type& type, std::string_view payload) { return ValueDecoder(payload).run(type); }

}  // namespace bellwether::schema::avro
