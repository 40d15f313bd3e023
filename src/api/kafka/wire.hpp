// api/kafka/wire.hpp: the fields of Kafka's requests and answers as bytes, and back. A struct names each field once, in the order of the
// wire, and that one function reads and writes every version:
//
//   struct Part {
//     std::int32_t index = 0;
//     std::int32_t epoch = -1;
//     void fields(Wire& io) {
//       io.field(index);
//       if (io.from(7)) io.field(epoch);
//     }
//   };
//
// A field that a version lacks keeps its default. In a call's flexible versions (KIP-482) lengths are varints, and every struct ends
// with tagged fields; the wire skips those when it reads, and writes none. One class does both ways, so a description is compiled once.
// Source:  Apache Kafka's protocol guide, "Protocol Primitive Types".
// Bounds:  each length and count is checked against the bytes that are left, and all arrays of a request together have at most
//          limits::request_elements_max elements.
// Errors:  after the first mistake nothing more is read, and problem() names it.
// Threads: any; no shared state.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/kafka/code.hpp"
#include "api/kafka/limits.hpp"
#include "base/bytes.hpp"

namespace bellwether::kafka {

using Uuid = std::array<std::uint8_t, 16>;

struct Version {
  std::int16_t number = 0;
  bool is_flexible = false;
};

// Bytes that lie in several places, and are one field on the wire.
struct Pieces {
  std::vector<Bytes> all;
  std::size_t size() const;
};

class Wire {
 public:
  // Views and Bytes that are read point into `input`.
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
  // An optional is a field that may be null. Where a null comes for a text, bytes or an array that is no optional, it is read as
  // empty. A text is cut at 32,767 bytes when it is written.
  void field(std::string_view& text);
  void field(std::string& text);
  void field(std::optional<std::string_view>& text);
  void field(std::optional<std::string>& text);
  // Long Bytes are shared with the output, and not copied.
  void field(Bytes& bytes);
  void field(std::optional<Bytes>& bytes);
  void field(Pieces& pieces);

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

  // Writes this value, or skips a field of its type: `io.constant(std::int32_t{0})` is a throttle time.
  template <typename Value>
  void constant(Value value) {
    field(value);
  }
  // Writes an array without elements.
  void empty_array() { count(0); }
  void tagged_fields();
  // A log costs more work than another element, so a request that names more than limits::request_logs_max is a mistake.
  void limit_logs(std::size_t count);
  // The header of a request is read before its version is known.
  void set_version(Version version) { version_ = version; }

  // Returns an empty text if all could be read so far.
  std::string_view problem() const { return problem_; }
  Bytes rest() const { return input_.slice(at_, left()); }
  Pieces take_output();
  // Returns the first Code that was no `none`.
  Code first_error() const { return first_error_; }

 private:
  // Nullopt stands for null.
  using Length = std::optional<std::size_t>;

  Wire() = default;
  std::size_t left() const { return input_.size() - at_; }
  void fail(std::string_view problem);
  std::string_view take(std::size_t bytes);
  template <typename Number>
  void number(Number& value);
  std::uint32_t varint(std::uint32_t value);
  // These two write the length that they are given, or return the one that they read.
  template <typename Fixed>
  Length length(Length size);
  Length count(Length size);
  void write_bytes(const Bytes& bytes);
  void end_piece();

  bool reads_ = false;
  Version version_;
  Bytes input_;
  std::size_t at_ = 0;
  std::size_t elements_left_ = limits::request_elements_max;
  std::string_view problem_;
  Code first_error_ = Code::none;
  Pieces output_;
  // What was written since the last piece of the output.
  std::string written_;
};

}  // namespace bellwether::kafka
