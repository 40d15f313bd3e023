#include "protocol/json_text.hpp"

#include <cstddef>
#include <cstdint>
#include <cstring>

#include "base/hex.hpp"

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

bool is_between(std::string_view text, std::size_t at, std::uint8_t first, std::uint8_t last) {
  return at < text.size() && byte_of(text[at]) >= first && byte_of(text[at]) <= last;
}

// Of the character beyond ASCII that begins at `at`; 0: none that is well-formed does.
std::size_t character_bytes(std::string_view text, std::size_t at) {
  const auto goes_on = [&](std::size_t further) { return is_between(text, at + further, 0x80, 0xBF); };
  const std::uint8_t lead = byte_of(text[at]);
  if (lead < 0xC2 || lead > 0xF4) return 0;
  if (lead < 0xE0) return goes_on(1) ? 2 : 0;
  if (lead < 0xF0) {  // neither in more bytes than it needs nor half of a pair of UTF-16
    const std::uint8_t first = lead == 0xE0 ? 0xA0 : 0x80;
    const std::uint8_t last = lead == 0xED ? 0x9F : 0xBF;
    return is_between(text, at + 1, first, last) && goes_on(2) ? 3 : 0;
  }
  const std::uint8_t first = lead == 0xF0 ? 0x90 : 0x80;
  const std::uint8_t last = lead == 0xF4 ? 0x8F : 0xBF;
  return is_between(text, at + 1, first, last) && goes_on(2) && goes_on(3) ? 4 : 0;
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
    } else if (const std::size_t bytes = character_bytes(text, at); bytes > 0) {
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

}  // namespace bellwether
