// protocol/byte_fields.hpp: the two kinds of `io` (fields.hpp) for commands, outcomes and the bodies of entries.
//
//   numbers(a, b, ...)   integers, ids and enums: little-endian, each as wide as its type
//   text, long_text      a u16 or a u32 length, and the bytes. A string_view shows the bytes that were read
//   last_text            a text at the very end, which is left out if it is empty
//   last_number          a u32 at the very end, which is left out if it is 0
//   flag                 a u8 that is 0 or 1
//   options(a, b, ...)   a u8 with a bit for each, the lowest first: a bool is set, or a std::optional has a value
//   list                 a u32 count, and the fields of each item
//   alternative          the fields of what a variant holds; which kind that is stands elsewhere
//   shared, nested       lead to the struct behind a shared_ptr
//   require(condition)   the reader refuses the bytes unless the condition holds
//
// Errors:  bytes are valid if the ByteReader has not refused them and its FieldReader has not run over their end.
// Threads: one.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "protocol/entry_fields.hpp"
#include "protocol/fields.hpp"

namespace bellwether {

class ByteWriter {
 public:
  static constexpr bool reads = false;
  explicit ByteWriter(FieldWriter& out) : out_(out) {}

  template <typename... T>
  void numbers(T... values) {
    out_.put_all(static_cast<std::make_unsigned_t<T>>(values)...);
  }
  void text(std::string_view value) { out_.put(value); }
  void long_text(std::string_view value) { out_.put_long(value); }
  void last_text(std::string_view value) {
    if (!value.empty()) text(value);
  }
  void last_number(std::uint32_t value) {
    if (value != 0) numbers(value);
  }
  void flag(bool value) { options(value); }
  void options(const auto&... each) {
    unsigned bits = 0, at = 0;
    ((bits |= (each ? 1u : 0u) << at++), ...);
    numbers(static_cast<std::uint8_t>(bits));
  }
  void list(const auto& items) {
    numbers(static_cast<std::uint32_t>(items.size()));
    for (const auto& item : items) fields(*this, item);
  }
  void alternative(std::size_t /*index*/, const auto& variant) {
    std::visit([this](const auto& kind) { fields(*this, kind); }, variant);
  }
  const auto& shared(const auto& pointer) { return *pointer; }
  void nested(const auto& pointer, std::size_t /*depth_max*/) { fields(*this, *pointer); }
  void require(bool /*holds*/) {}

 private:
  FieldWriter& out_;
};

class ByteReader {
 public:
  static constexpr bool reads = true;
  explicit ByteReader(FieldReader& in) : in_(in) {}

  template <typename... T>
  void numbers(T&... values) {
    ((values = static_cast<T>(in_.take<std::make_unsigned_t<T>>())), ...);
  }
  void text(std::string_view& value) { value = in_.take_view(); }
  void text(std::string& value) { value = in_.take_text(); }
  void long_text(auto& value) { value = in_.take_long_view(); }
  void last_text(std::string& value) {
    if (in_.left() == 0) return;
    text(value);
    require(!value.empty());
  }
  void last_number(std::uint32_t& value) {
    if (in_.left() == 0) return;
    numbers(value);
    require(value != 0);
  }
  void flag(bool& value) { options(value); }
  void options(auto&... each) {
    unsigned bits = in_.take<std::uint8_t>();
    ((set(each, (bits & 1u) != 0), bits >>= 1), ...);
    require(bits == 0);
  }
  // The count may be a lie, so the bytes that are left bound the room that is reserved, and the loop ends with them.
  template <typename T>
  void list(std::vector<T>& items) {
    const auto count = in_.take<std::uint32_t>();
    items.reserve(std::min<std::size_t>(count, in_.left() / sizeof(T)));
    for (std::uint32_t i = 0; i < count && !has_refused_; ++i) {
      fields(*this, items.emplace_back());
      require(!in_.has_run_over());
    }
  }
  template <typename... Kinds>
  void alternative(std::size_t index, std::variant<Kinds...>& variant) {
    require(index < sizeof...(Kinds));
    std::size_t at = 0;
    ((at++ == index ? fields(*this, variant.template emplace<Kinds>()) : void()), ...);
  }
  template <typename T>
  T& shared(std::shared_ptr<const T>& pointer) {
    auto made = std::make_shared<T>();
    T& value = *made;
    pointer = std::move(made);
    return value;
  }
  // The limit keeps bad bytes from using up the stack.
  void nested(auto& pointer, std::size_t depth_max) {
    if (depth_ == depth_max) return require(false);
    ++depth_;
    fields(*this, shared(pointer));
    --depth_;
  }
  void require(bool holds) {
    if (!holds) has_refused_ = true;
  }

  bool has_refused() const { return has_refused_; }

 private:
  static void set(bool& option, bool is_set) { option = is_set; }
  template <typename T>
  static void set(std::optional<T>& option, bool is_set) {
    if (is_set) option.emplace();
  }

  FieldReader& in_;
  std::size_t depth_ = 0;
  bool has_refused_ = false;
};

}  // namespace bellwether
