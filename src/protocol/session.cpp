#include "protocol/session.hpp"

#include <array>

#include "base/ascii.hpp"
#include "base/hex.hpp"

namespace bellwether {
namespace {

constexpr std::array<std::size_t, 4> dashes = {8, 13, 18, 23};  // where they stand in the text
constexpr std::size_t text_bytes = 36;

bool has_dash_at(std::size_t at) {
  for (const std::size_t dash : dashes) {
    if (dash == at) return true;
  }
  return false;
}

}  // namespace

SessionId session_id_of(std::uint64_t random_high, std::uint64_t random_low) {
  return {.high = (random_high & ~0xf000ULL) | 0x4000ULL, .low = (random_low & ~(3ULL << 62)) | (2ULL << 62)};
}

std::string to_string(const SessionId& id) {
  std::string text = hex_of(id.high, 16) + hex_of(id.low, 16);
  for (const std::size_t dash : dashes) text.insert(dash, 1, '-');
  return text;
}

std::optional<SessionId> session_id_in(std::string_view text) {
  if (text.size() != text_bytes) return std::nullopt;
  SessionId id;
  unsigned seen = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (has_dash_at(at)) {
      if (text[at] != '-') return std::nullopt;
      continue;
    }
    const auto value = hex_digits.find(ascii::to_lower(text[at]));
    if (value == std::string_view::npos) return std::nullopt;
    std::uint64_t& half = seen++ < 16 ? id.high : id.low;
    half = half << 4 | value;
  }
  return id == no_session ? std::nullopt : std::optional(id);
}

}  // namespace bellwether
