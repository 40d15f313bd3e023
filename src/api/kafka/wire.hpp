// api/kafka/wire.hpp: encodes and decodes Kafka's messages. A struct lists each field once, in wire order and
// under its name in Kafka's specification, and that one function reads and writes every version:
//
//   struct Partition {
//     std::int32_t partition_index = 0;
//     std::int32_t leader_epoch = -1;
//     void fields(Wire& io) {
//       io.field(partition_index);
//       if (io.from(7)) io.field(leader_epoch);
//     }
//   };
//
// A field that a version lacks keeps its default. In flexible versions (KIP-482) lengths are varints, and
// every struct ends with tagged fields, which Wire skips when reading. One class handles both directions,
// so each description is compiled once.
// Source:  Apache Kafka's protocol guide, "Protocol Primitive Types".
// Bounds:  each length and count is checked against the remaining bytes, and all arrays of a request together
//          have at most limits::request_elements_max elements.
// Errors:  nothing is read after the first error, which error() describes.
// Threads: any; no shared state.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/kafka/error_codes.hpp"
#include "api/kafka/limits.hpp"
#include "base/bytes.hpp"

namespace bellwether::kafka {

using Uuid = std::array<std::uint8_t, 16>;

struct Version {
  std::int16_t number = 0;
  bool is_flexible = false;
};

// Scattered bytes that form one field on the wire.
struct Chunks {
  std::vector<Bytes> all;
  std::size_t size() const;
};

class Wire {
 public:
  // Decoded views and Bytes point into `input`.
  static Wire reading(Bytes input, Version version);
  static Wire writing(Version version);

  bool reads() const { return reads_; }
  std::int16_t version() const { return version_.number; }
  bool from(int first) const { return version_.number >= first; }
  bool upto(int last) const { return version_.number <= last; }
  bool between(int first, int last) const { return from(first) && upto(last); }

  void field(bool& value);
  void field(std::int8_t& value);
  void field(std::int16_t& value);
  void field(std::int32_t& value);
  void field(std::int64_t& value);
  void field(Code& value);
  void field(Uuid& value);
  // An optional is a nullable field. A null string, byte string or array is decoded as empty if the field is
  // not optional. Strings are truncated to 32,767 bytes when written.
  void field(std::string_view& text);
  void field(std::string& text);
  void field(std::optional<std::string_view>& text);
  void field(std::optional<std::string>& text);
  // Long Bytes are shared with the output instead of being copied.
  void field(Bytes& bytes);
  void field(Chunks& chunks);

  template <typename Element>
  void field(std::vector<Element>& array) {
    array.resize(count(array.size()).value_or(0));
    for (Element& element : array) field(element);
  }
  template <typename Element>
  void field(std::optional<std::vector<Element>>& array) {
    const Length size = count(array ? Length(array->size()) : std::nullopt);
    if (!size) return array.reset();
    if (reads_) array.emplace(*size);
    for (Element& element : *array) field(element);
  }
  template <typename Struct>
  requires requires(Struct& value, Wire& io) { value.fields(io); }
  void field(Struct& value) {
    value.fields(*this);
    tagged_fields();
  }

  // Writes this value, or skips a field of its type. Callers give the field's name in a comment.
  template <typename Value>
  void constant(Value value) {
    field(value);
  }
  void empty_array() { count(0); }
  [[gnu::flatten]] void tagged_fields();
  // Writes the values as the tagged fields 0, 1, 2 and so on, in the place of tagged_fields().
  template <typename... Values>
  void write_tagged_fields(Values... values) {
    varint(sizeof...(values));
    std::uint32_t tag = 0;
    (write_tagged_field(tag++, values), ...);
  }
  // A topic costs more work than other elements, so more than limits::request_topics_max is an error.
  void limit_topics(std::size_t count);

  // Returns an empty string if everything so far could be decoded.
  std::string_view error() const { return error_; }
  Bytes rest() const { return input_.slice(at_, left()); }
  Chunks take_output();
  // Returns the first Code other than `none` that was read or written. An authorization failure takes precedence,
  // because it has to be audited.
  Code first_error() const { return first_error_; }

 private:
  // Nullopt means null.
  using Length = std::optional<std::size_t>;

  Wire() = default;
  std::size_t left() const { return input_.size() - at_; }
  void fail(std::string_view error);
  std::string_view take(std::size_t bytes);
  template <typename Number>
  void number(Number& value);
  std::uint32_t varint(std::uint32_t value);
  // These two write the given length, or return the length that they read.
  template <typename Fixed>
  Length length(Length size);
  Length count(Length size);
  template <typename Value>
  void write_tagged_field(std::uint32_t tag, Value& value) {
    Wire measured = writing(version_);
    measured.field(value);
    varint(tag);
    varint(static_cast<std::uint32_t>(measured.take_output().size()));
    field(value);
  }
  [[gnu::noinline]] void write_bytes(const Bytes& bytes);
  // Returns the place for the next `bytes` bytes of the output.
  char* extend(std::size_t bytes);
  [[gnu::noinline]] void grow(std::size_t bytes);
  void write_text(std::string_view text);

  bool reads_ = false;
  Version version_;
  Bytes input_;
  std::size_t at_ = 0;
  std::size_t elements_left_ = limits::request_elements_max;
  std::string_view error_;
  Code first_error_ = Code::none;
  // The output is the first `at_` bytes of `written_`, with each shared field inserted at its position.
  std::string written_;
  std::vector<std::pair<std::size_t, Bytes>> shared_;
};

}  // namespace bellwether::kafka
