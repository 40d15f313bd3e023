// base/json_surrogates.hpp: finds escapes such as \ud800 in JSON that are half of a surrogate pair. Java writes and reads
// them, whereas UTF-8 cannot hold them and our JSON parser refuses them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/parse_integer.hpp"

namespace bellwether {

constexpr std::size_t unicode_escape_bytes = 6;

// Calls `visit` with the offset of each such escape.
void for_each_lone_surrogate(std::string_view json, const auto& visit) {
  const auto unit_at = [json](std::size_t at) -> unsigned {
    if (json.size() < at + unicode_escape_bytes || json.substr(at, 2) != "\\u") return 0;
    return parse_integer<std::uint16_t>(json.substr(at + 2, 4), 16).value_or(0);
  };
  const auto is_high = [](unsigned unit) { return unit >= 0xd800 && unit < 0xdc00; };
  const auto is_low = [](unsigned unit) { return unit >= 0xdc00 && unit < 0xe000; };
  // The search continues after the escaped character, which may be a backslash itself.
  for (std::size_t at = json.find('\\'); at != std::string_view::npos; at = json.find('\\', at + 2)) {
    const unsigned unit = unit_at(at);
    if (is_high(unit) && is_low(unit_at(at + unicode_escape_bytes))) {
      at += unicode_escape_bytes;
    } else if (is_high(unit) || is_low(unit)) {
      visit(at);
    }
  }
}

}  // namespace bellwether
