// schema/decoded_json.hpp: writes a decoded value as JSON without spaces, for the decoders of all formats (SR16).
// Bounds:  the text has at most limits::output_bytes_max bytes, and is always valid UTF-8.
// Threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "schema/schema.hpp"

namespace bellwether::schema {

// The writer adds the commas. It drops the first token that does not fit and all later ones, so a decoder only has to
// look at is_full() to stop early.
class DecodedJson {
 public:
  enum class Zone : std::uint8_t { utc, local };

  // Converting a decimal takes quadratic time. This many bytes hold more than 1,200 digits.
  static constexpr std::size_t decimal_bytes_max = 512;

  void open_object() { open('{'); }
  void close_object() { close('}'); }
  void open_array() { open('['); }
  void close_array() { close(']'); }
  void key(std::string_view name);

  void null() { token("null"); }
  void boolean(bool value) { token(value ? "true" : "false"); }
  void integer(std::int64_t value) { token(std::to_string(value)); }
  void unsigned_integer(std::uint64_t value) { token(std::to_string(value)); }
  // These two write the shortest number that reads back as the value, or "NaN", "Infinity" or "-Infinity".
  void number(float value);
  void number(double value);
  // Bytes that are not UTF-8 become U+FFFD. All control characters are escaped, so that a terminal can show the text.
  void string(std::string_view text);
  // Writes a string in base64.
  void bytes(std::string_view bytes);

  // The next four return false, and write nothing, if the value has no such form. The decoder then writes the plain value.

  // Writes the exact number `unscaled` / 10^`scale`. `unscaled` is big-endian two's complement, and has at most
  // decimal_bytes_max bytes besides those that only repeat the sign. No bytes mean zero.
  [[nodiscard]] bool decimal(std::string_view unscaled, std::int32_t scale);
  // Writes "2024-02-29T12:00:00.250Z" as in RFC 3339, with 0, 3, 6 or 9 decimals, and without the Z for a local time.
  // The seconds count from 1970, the year is 0 to 9999, and the nanoseconds are 0 to 999,999,999.
  [[nodiscard]] bool timestamp(std::int64_t seconds, std::int64_t nanoseconds, Zone zone = Zone::utc);
  // Writes "2024-02-29". The days count from 1970, and the year is 0 to 9999.
  [[nodiscard]] bool date(std::int64_t days);
  // Writes "12:00:00.250". The seconds count from midnight.
  [[nodiscard]] bool time_of_day(std::int64_t seconds, std::int64_t nanoseconds);

  bool is_full() const { return is_full_; }

  // Returns the text so far, and leaves the writer unusable. If the writer is full, the error says so instead of `error`.
  Decoded finish(std::optional<std::string> error = std::nullopt);

 private:
  void open(char bracket);
  void close(char bracket);
  void token(std::string_view json);
  // Returns false, and marks the writer as full, if so many more bytes do not fit.
  bool reserve(std::size_t bytes);

  std::string text_;
  bool needs_comma_ = false;
  bool is_full_ = false;
};

}  // namespace bellwether::schema
