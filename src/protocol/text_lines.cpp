#include "protocol/text_lines.hpp"

#include "base/hex.hpp"
#include "base/utf8.hpp"

namespace bellwether {

std::string_view message_in_line(std::string_view line, LinePlace place) {
  if (place == LinePlace::first) line = without_utf8_mark(line);
  if (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

std::optional<OtherEncoding> other_encoding_of(std::string_view text) {
  const WideMark* mark = wide_mark_of(text);
  if (mark == nullptr) return std::nullopt;
  const std::string encoding(mark->encoding);
  OtherEncoding other{.what = "the text is " + encoding + ", since it begins with the bytes",
                      .hint = "save it as UTF-8, or convert it: iconv -f " + encoding + " -t UTF-8 FILE"};
  for (const char byte : mark->bytes)
    other.what += ' ' + hex_of(static_cast<std::uint8_t>(byte), 2, capital_hex_digits);
  return other;
}

}  // namespace bellwether
