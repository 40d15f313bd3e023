#include "base/printable.hpp"

#include <algorithm>
#include <cstdint>

#include "base/hex.hpp"
#include "base/utf8.hpp"

namespace bellwether {
namespace {

std::uint8_t byte_at(std::string_view bytes, std::size_t i) { return static_cast<std::uint8_t>(bytes[i]); }

// U+0080 to U+009F: terminals take them for control sequences too.
bool is_c1_control(std::string_view bytes) { return byte_at(bytes, 0) == 0xC2 && byte_at(bytes, 1) < 0xA0; }

bool is_plain_ascii(char c) { return c >= 0x20 && c < 0x7F; }

void append_hex(std::string& line, char c) {
  const auto value = static_cast<std::uint8_t>(c);
  line += "\\x";
  line += hex_of(value, 2, capital_hex_digits);
}

// One character; returns how many bytes it took.
std::size_t append_character(std::string& line, std::string_view bytes) {
  const char c = bytes.front();
  if (c == '\n') return line += "\\n", 1;
  const auto length = utf8_length(bytes);
  const bool control = byte_at(bytes, 0) < 0x20 || c == 0x7F || (length == 2 && is_c1_control(bytes));
  if (length > 0 && !control) return line += bytes.substr(0, length), length;
  const auto count = length == 0 ? 1 : length;
  for (std::size_t i = 0; i < count; ++i) append_hex(line, bytes[i]);
  return count;
}

}  // namespace

void append_printable(std::string& line, std::string_view bytes) {
  while (!bytes.empty()) {
    const auto plain = std::find_if_not(bytes.begin(), bytes.end(), is_plain_ascii);
    line.append(bytes.begin(), plain);
    bytes.remove_prefix(static_cast<std::size_t>(plain - bytes.begin()));
    if (!bytes.empty()) bytes.remove_prefix(append_character(line, bytes));
  }
}

std::string printable(std::string_view bytes) {
  std::string line;
  line.reserve(bytes.size());
  append_printable(line, bytes);
  return line;
}

}  // namespace bellwether
