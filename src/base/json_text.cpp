#include "base/json_text.hpp"

#include <cstddef>
#include <cstdint>
#include <cstring>

#include "base/hex.hpp"
#include "base/utf8.hpp"

namespace bellwether {
namespace {

constexpr std::uint64_t each = 0x0101010101010101;  // times a byte: that byte, eight times
constexpr std::uint64_t high_bits = each * 0x80;

std::uint8_t byte_of(char c) { return static_cast<std::uint8_t>(c); }

bool is_plain(char c) { return byte_of(c) >= 0x20 && byte_of(c) < 0x80 && c != '"' && c != '\\'; }

// Eight at once. A subtraction borrows from the byte above only where it has found something in its own.
bool are_plain(const char* at) {
  std::uint64_t eight = 0;
  std::memcpy(&eight, at, sizeof eight);
  const std::uint64_t below_blank = eight - each * ' ';
  const std::uint64_t no_quote = (eight ^ each * '"') - each;
  const std::uint64_t no_backslash = (eight ^ each * '\\') - each;
  return ((eight | below_blank | no_quote | no_backslash) & high_bits) == 0;
}

std::size_t end_of_plain(std::string_view text, std::size_t at) {
  while (text.size() - at >= sizeof(std::uint64_t) && are_plain(text.data() + at))
    at += sizeof(std::uint64_t);
  while (at < text.size() && is_plain(text[at])) ++at;
  return at;
}

void append_escaped(std::string& out, char c) {
  constexpr std::string_view named = "\"\\\b\f\n\r\t";
  constexpr std::string_view names = "\"\\bfnrt";
  if (const auto found = named.find(c); found != std::string_view::npos) {
    out.append({'\\', names[found]});
  } else {
    out.append({'\\', 'u', '0', '0', hex_digits[byte_of(c) >> 4], hex_digits[byte_of(c) & 15]});
  }
}

}  // namespace

bool append_json_text(std::string& out, std::string_view text) {
  const std::size_t start = out.size();
  out += '"';
  std::size_t copied = 0;  // of text, to out
  for (std::size_t at = end_of_plain(text, 0); at < text.size(); at = end_of_plain(text, at)) {
    if (byte_of(text[at]) < 0x80) {
      out.append(text, copied, at - copied);
      append_escaped(out, text[at]);
      copied = ++at;
    } else if (const std::size_t bytes = utf8_length(text.substr(at)); bytes > 0) {
      at += bytes;
    } else {
      out.resize(start);
      return false;
    }
  }
  out.append(text, copied);
  out += '"';
  return true;
}

std::string json_escaped(std::string_view bytes) {
  std::string quoted;
  if (!append_json_text(quoted, bytes)) return json_escaped(as_utf8(bytes));
  return quoted.substr(1, quoted.size() - 2);
}

}  // namespace bellwether
