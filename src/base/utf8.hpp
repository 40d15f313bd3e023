// base/utf8.hpp: validates UTF-8, and recognises byte order marks.
// Source:  RFC 3629, section 4.
// Threads: no state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace bellwether {

constexpr std::string_view utf8_mark = "\xEF\xBB\xBF";
// U+FFFD stands for a byte that is not UTF-8.
constexpr std::string_view replacement_character = "\xEF\xBF\xBD";

// Returns the length of the first character of `bytes`, which must not be empty, or 0 if that is not valid UTF-8.
// The function is inline because every character of a message that is read as JSON may pass through it.
constexpr std::size_t utf8_length(std::string_view bytes) {
  const auto is_between = [bytes](std::size_t at, std::uint8_t first, std::uint8_t last) {
    return at < bytes.size() && static_cast<std::uint8_t>(bytes[at]) >= first &&
           static_cast<std::uint8_t>(bytes[at]) <= last;
  };
  const auto lead = static_cast<std::uint8_t>(bytes.front());
  if (lead < 0x80) return 1;
  if (lead < 0xC2 || lead > 0xF4) return 0;
  if (lead < 0xE0) return is_between(1, 0x80, 0xBF) ? 2 : 0;
  // The bounds of the second byte exclude overlong forms, surrogates and code points beyond U+10FFFF.
  if (!is_between(2, 0x80, 0xBF)) return 0;
  if (lead < 0xF0) return is_between(1, lead == 0xE0 ? 0xA0 : 0x80, lead == 0xED ? 0x9F : 0xBF) ? 3 : 0;
  if (!is_between(3, 0x80, 0xBF)) return 0;
  return is_between(1, lead == 0xF0 ? 0x90 : 0x80, lead == 0xF4 ? 0x8F : 0xBF) ? 4 : 0;
}

bool is_utf8(std::string_view bytes);

// Returns the text with the replacement character for each byte that is not UTF-8.
std::string as_utf8(std::string_view bytes);

constexpr std::string_view without_utf8_mark(std::string_view text) {
  return text.starts_with(utf8_mark) ? text.substr(utf8_mark.size()) : text;
}

struct WideMark {
  std::string_view bytes;
  // This is the name that people and iconv use: UTF-16 or UTF-32.
  const char* encoding;
};
// Returns null unless the text begins with the byte order mark of UTF-16 or UTF-32.
const WideMark* wide_mark_of(std::string_view text);

}  // namespace bellwether
