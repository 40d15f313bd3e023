// protocol/entry_fields.hpp: the integers and strings that headers and bodies of entries consist of,
// little-endian. A string is a u16 length and its bytes, a long string a u32 length and its bytes.
// Errors:  a reader that has run over the end hands out zeros from then on and is not complete().
// Threads: one.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/assert.hpp"
#include "base/little_endian.hpp"

namespace bellwether {

class FieldWriter {
 public:
  FieldWriter() = default;
  explicit FieldWriter(std::string bytes) : bytes_(std::move(bytes)) {}  // goes on behind them

  template <std::unsigned_integral T>
  void put(T value) {
    const std::size_t at = bytes_.size();
    bytes_.resize(at + sizeof value);
    store_little_endian(reinterpret_cast<std::byte*>(bytes_.data()) + at, value);
  }
  // One behind the other: a batch has hundreds of groups, each of eight fields.
  template <std::unsigned_integral... T>
  void put_all(T... values) {
    std::array<std::byte, (sizeof values + ...)> piece;
    std::byte* at = piece.data();
    ((store_little_endian(at, values), at += sizeof values), ...);
    bytes_.append(reinterpret_cast<const char*>(piece.data()), piece.size());
  }
  void put(std::string_view text) {
    BELLWETHER_ASSERT(text.size() <= std::numeric_limits<std::uint16_t>::max());
    put(static_cast<std::uint16_t>(text.size()));
    bytes_ += text;
  }
  void put_long(std::string_view text) {
    BELLWETHER_ASSERT(text.size() <= std::numeric_limits<std::uint32_t>::max());
    put(static_cast<std::uint32_t>(text.size()));
    bytes_ += text;
  }

  // Fills in what was only known later; [at, at + sizeof value) has been put before.
  template <std::unsigned_integral T>
  void overwrite(std::size_t at, T value) {
    BELLWETHER_ASSERT(at + sizeof value <= bytes_.size());
    store_little_endian(reinterpret_cast<std::byte*>(bytes_.data()) + at, value);
  }

  const std::string& bytes() const { return bytes_; }
  std::string take() { return std::move(bytes_); }

 private:
  std::string bytes_;
};

class FieldReader {
 public:
  // Has bytes that are not all in memory at once.
  class Source {
   public:
    // Returns the last `unread` bytes of what it returned before, and more behind them: `wanted` in all, or more. Returns fewer
    // if it has no more.
    virtual std::span<const std::byte> extend(std::size_t unread, std::size_t wanted) = 0;

   protected:
    ~Source() = default;
  };

  explicit FieldReader(std::span<const std::byte> bytes) : rest_(bytes) {}
  FieldReader(Source& source, std::uint64_t bytes) : source_(&source), in_source_(bytes) {}

  template <std::unsigned_integral T>
  T take() {
    const auto bytes = take_bytes(sizeof(T));
    return bytes.empty() ? T{0} : load_little_endian<T>(bytes.data());
  }
  std::string take_text() { return std::string(take_view()); }
  // These two show the reader's own bytes and copy nothing. With a Source they hold only until the next field is taken.
  std::string_view take_view() { return text_of(take_bytes(take<std::uint16_t>())); }
  std::string_view take_long_view() { return text_of(take_bytes(take<std::uint32_t>())); }

  bool complete() const { return !overrun_ && left() == 0; }  // all was there, and nothing is left
  bool has_run_over() const { return overrun_; }              // something was not there
  std::size_t left() const { return rest_.size() + in_source_; }

 private:
  static std::string_view text_of(std::span<const std::byte> bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
  }

  std::span<const std::byte> take_bytes(std::size_t count) {
    if (count > rest_.size() && !extend_to(count)) {
      overrun_ = true;
      rest_ = {};
      in_source_ = 0;
      return {};
    }
    const auto taken = rest_.first(count);
    rest_ = rest_.subspan(count);
    return taken;
  }

  // Returns false if there are not so many bytes, or if the source has more than it was said to have.
  [[gnu::cold, gnu::noinline]] bool extend_to(std::size_t count) {
    const std::size_t all = left();
    if (count > all) return false;
    rest_ = source_->extend(rest_.size(), count);
    in_source_ = all - rest_.size();
    return count <= rest_.size() && rest_.size() <= all;
  }

  std::span<const std::byte> rest_;
  Source* source_ = nullptr;
  std::uint64_t in_source_ = 0;
  bool overrun_ = false;
};

}  // namespace bellwether
