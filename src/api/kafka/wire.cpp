#include "api/kafka/wire.hpp"

#include <algorithm>
#include <limits>

#include "records/fields.hpp"

namespace bellwether::kafka {
namespace {

// Shorter byte strings are cheaper to copy than to send as a separate chunk.
constexpr std::size_t copied_field_bytes_max = 2048;
constexpr std::size_t text_bytes_max = std::numeric_limits<std::int16_t>::max();

}  // namespace

std::size_t Chunks::size() const {
  std::size_t bytes = 0;
  for (const Bytes& chunk : all) bytes += chunk.size();
  return bytes;
}

Wire Wire::reading(Bytes input, Version version) {
  Wire wire;
  wire.reads_ = true;
  wire.version_ = version;
  wire.input_ = std::move(input);
  return wire;
}

Wire Wire::writing(Version version) {
  Wire wire;
  wire.version_ = version;
  return wire;
}

void Wire::fail(std::string_view message) {
  if (error_.empty()) error_ = message;
  at_ = input_.size();
}

std::string_view Wire::take(std::size_t bytes) {
  if (bytes > left()) {
    fail("it ends in the middle of a field");
    return {};
  }
  return input_.text().substr(std::exchange(at_, at_ + bytes), bytes);
}

void Wire::grow(std::size_t bytes) {
  constexpr std::size_t spare_bytes_max = 16 * 1024;
  written_.resize(at_ + bytes + std::min(at_ + 8, spare_bytes_max));
}

inline char* Wire::extend(std::size_t bytes) {
  if (bytes > written_.size() - at_) grow(bytes);
  return written_.data() + std::exchange(at_, at_ + bytes);
}

void Wire::write_text(std::string_view text) { std::ranges::copy(text, extend(text.size())); }

template <typename Number>
inline void Wire::number(Number& value) {
  if (!reads_) return records::store_big_endian<Number>(extend(sizeof value), value);
  const std::string_view bytes = take(sizeof value);
  value = bytes.empty() ? Number{0} : records::load_big_endian<Number>(bytes.data());
}

std::uint32_t Wire::varint(std::uint32_t value) {
  if (!reads_) {
    std::uint32_t rest = value;
    for (; rest >= 0x80; rest >>= 7) *extend(1) = static_cast<char>(rest | 0x80);
    *extend(1) = static_cast<char>(rest);
    return value;
  }
  std::uint64_t bits = 0;
  for (int shift = 0; shift < 35; shift += 7) {
    std::uint8_t byte = 0;
    number(byte);
    bits |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80 && bits <= std::numeric_limits<std::uint32_t>::max())
      return static_cast<std::uint32_t>(bits);
  }
  fail("it has a varint of more than 32 bits");
  return 0;
}

template <typename Fixed>
Wire::Length Wire::length(Length size) {
  std::int64_t value = size ? static_cast<std::int64_t>(*size) : -1;
  if (version_.is_flexible) {
    value = std::int64_t{varint(static_cast<std::uint32_t>(value + 1))} - 1;
  } else {
    auto fixed = static_cast<Fixed>(value);
    number(fixed);
    value = fixed;
  }
  if (value < 0) return std::nullopt;
  if (!reads_ || static_cast<std::size_t>(value) <= left()) return static_cast<std::size_t>(value);
  fail("a length or count in it is greater than the bytes that follow");
  return 0;
}

Wire::Length Wire::count(Length size) {
  size = length<std::int32_t>(size);
  if (!reads_ || !size) return size;
  if (*size > elements_left_) {
    fail("its arrays have more elements than a request may have");
    return 0;
  }
  elements_left_ -= *size;
  return size;
}

void Wire::field(bool& value) {
  std::int8_t byte = value ? 1 : 0;
  number(byte);
  value = byte != 0;
}

void Wire::field(std::int8_t& value) { number(value); }
void Wire::field(std::int16_t& value) { number(value); }
void Wire::field(std::int32_t& value) { number(value); }
void Wire::field(std::int64_t& value) { number(value); }

void Wire::field(Code& value) {
  auto code = static_cast<std::int16_t>(value);
  number(code);
  value = static_cast<Code>(code);
  if (first_error_ == Code::none ||
      (is_authorization_failure(value) && !is_authorization_failure(first_error_)))
    first_error_ = value;
}

void Wire::field(Uuid& value) {
  for (std::uint8_t& byte : value) number(byte);
}

void Wire::field(std::optional<std::string_view>& text) {
  const Length size = length<std::int16_t>(text ? Length(std::min(text->size(), text_bytes_max)) : Length());
  if (!size) return text.reset();
  if (!reads_) return write_text(text->substr(0, *size));
  if (*size > text_bytes_max) fail("a text in it has more than 32,767 bytes");
  text = take(*size);
}

void Wire::field(std::string_view& text) {
  std::optional<std::string_view> nullable = text;
  field(nullable);
  text = nullable.value_or(std::string_view());
}

void Wire::field(std::string& text) {
  std::string_view view = text;
  field(view);
  if (reads_) text = view;
}

void Wire::field(std::optional<std::string>& text) {
  std::optional<std::string_view> view = text;
  field(view);
  if (reads_) text = view;
}

void Wire::field(Bytes& bytes) {
  const std::size_t size = length<std::int32_t>(bytes.size()).value_or(0);
  if (!reads_) return write_bytes(bytes);
  bytes = input_.slice(std::exchange(at_, at_ + size), size);
}

void Wire::field(Chunks& chunks) {
  if (reads_) {
    chunks.all.assign(1, Bytes());
    return field(chunks.all.front());
  }
  length<std::int32_t>(chunks.size());
  for (const Bytes& chunk : chunks.all) write_bytes(chunk);
}

void Wire::write_bytes(const Bytes& bytes) {
  if (bytes.size() <= copied_field_bytes_max) return write_text(bytes.text());
  shared_.emplace_back(at_, bytes);
}

void Wire::tagged_fields() {
  if (!version_.is_flexible) return;
  for (std::uint32_t fields = varint(0); fields > 0 && error_.empty(); --fields) {
    varint(0);  // the tag
    take(varint(0));
  }
}

void Wire::limit_topics(std::size_t count) {
  if (reads_ && count > limits::request_topics_max) fail("it names more topics than a request may");
}

Chunks Wire::take_output() {
  written_.resize(std::exchange(at_, 0));
  const Bytes written = Bytes::of(std::exchange(written_, {}));
  Chunks output;
  output.all.reserve(2 * shared_.size() + 2);
  std::size_t taken = 0;
  for (auto& [position, bytes] : std::exchange(shared_, {})) {
    if (position > taken) output.all.push_back(written.slice(taken, position - taken));
    output.all.push_back(std::move(bytes));
    taken = position;
  }
  if (written.size() > taken) output.all.push_back(written.slice(taken, written.size() - taken));
  return output;
}

}  // namespace bellwether::kafka
