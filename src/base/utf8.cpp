#include "base/utf8.hpp"

#include <algorithm>
#include <array>
#include <numeric>

namespace bellwether {

bool is_utf8(std::string_view bytes) {
  // Most text is ASCII, which the compiler checks many bytes at a time.
  const auto add_bits = [](std::uint8_t bits, char c) -> std::uint8_t {
    return bits | static_cast<std::uint8_t>(c);
  };
  if (std::accumulate(bytes.begin(), bytes.end(), std::uint8_t{0}, add_bits) < 0x80) return true;
  while (!bytes.empty()) {
    const std::size_t length = utf8_length(bytes);
    if (length == 0) return false;
    bytes.remove_prefix(length);
  }
  return true;
}

std::string as_utf8(std::string_view bytes) {
  std::string text;
  text.reserve(bytes.size());
  while (!bytes.empty()) {
    const std::size_t length = utf8_length(bytes);
    text += length == 0 ? replacement_character : bytes.substr(0, length);
    bytes.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return text;
}

const WideMark* wide_mark_of(std::string_view text) {
  using std::string_view_literals::operator""sv;
  // UTF-32 comes first, because its mark begins with that of UTF-16.
  static constexpr std::array marks = {WideMark{"\xFF\xFE\0\0"sv, "UTF-32"},
                                       WideMark{"\0\0\xFE\xFF"sv, "UTF-32"}, WideMark{"\xFF\xFE"sv, "UTF-16"},
                                       WideMark{"\xFE\xFF"sv, "UTF-16"}};
  for (const WideMark& mark : marks) {
    if (text.starts_with(mark.bytes)) return &mark;
  }
  return nullptr;
}

}  // namespace bellwether
