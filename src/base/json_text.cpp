#include "base/json_text.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include "base/hex.hpp"
#include "base/utf8.hpp"

namespace bellwether {
namespace {

constexpr std::uint64_t each = 0x0101010101010101;  // times a byte: that byte, eight times
constexpr std::uint64_t high_bits = each * 0x80;

// Eight at once. A subtraction borrows from the byte above only where it has found something in its own.
bool need_no_escape(const char* at) {
  std::uint64_t eight = 0;
  std::memcpy(&eight, at, sizeof eight);
  const std::uint64_t below_blank = eight - each * ' ';
  const std::uint64_t no_quote = (eight ^ each * '"') - each;
  const std::uint64_t no_backslash = (eight ^ each * '\\') - each;
  return ((below_blank | no_quote | no_backslash) & ~eight & high_bits) == 0;
}

struct EscapedByte {
  std::array<char, 7> text = {};
  std::uint8_t size = 0;
};

constexpr EscapedByte escape_byte(std::size_t byte) {
  constexpr std::string_view named = "\"\\\b\f\n\r\t";
  constexpr std::string_view names = "\"\\bfnrt";
  const auto c = static_cast<char>(byte);
  if (const auto found = named.find(c); found != std::string_view::npos) return {{'\\', names[found]}, 2};
  if (byte < ' ') return {{'\\', 'u', '0', '0', hex_digits[byte >> 4], hex_digits[byte & 15]}, 6};
  return {{c}, 1};
}

constexpr auto escaped_bytes = [] {
  std::array<EscapedByte, 256> table;
  for (std::size_t byte = 0; byte < table.size(); ++byte) table[byte] = escape_byte(byte);
  return table;
}();

// Messages are often JSON, of which every fifth byte is a quote. So each byte takes the same path, without a branch.
// `out` needs room for a whole EscapedByte for each byte.
char* escape_each(std::string_view text, char* out) {
  for (const char c : text) {
    const EscapedByte& escaped = escaped_bytes[static_cast<std::uint8_t>(c)];
    std::memcpy(out, &escaped, sizeof escaped);
    out += escaped.size;
  }
  return out;
}

char* escape_text(std::string_view text, char* out) {
  constexpr std::size_t word_bytes = sizeof(std::uint64_t);
  for (; text.size() >= word_bytes; text.remove_prefix(word_bytes)) {
    out = need_no_escape(text.data()) ? std::copy_n(text.data(), word_bytes, out)
                                      : escape_each({text.data(), word_bytes}, out);
  }
  return escape_each(text, out);
}

}  // namespace

bool append_json_text(std::string& out, std::string_view text) {
  if (!is_utf8(text)) return false;
  constexpr std::size_t piece_bytes = 1024;
  std::array<char, piece_bytes * sizeof(EscapedByte)> buffer;
  out += '"';
  for (std::size_t at = 0; at < text.size(); at += piece_bytes) {
    const char* const end = escape_text(text.substr(at, piece_bytes), buffer.data());
    out.append(buffer.data(), static_cast<std::size_t>(end - buffer.data()));
  }
  out += '"';
  return true;
}

std::string json_escaped(std::string_view bytes) {
  std::string quoted;
  if (!append_json_text(quoted, bytes)) return json_escaped(as_utf8(bytes));
  return quoted.substr(1, quoted.size() - 2);
}

}  // namespace bellwether
