#include "ctl/schemas/lone_surrogates.hpp"

#include <cstddef>
#include <cstdint>

#include "base/parse_integer.hpp"

namespace bellwether::ctl {
namespace {

constexpr std::size_t unicode_escape_bytes = 6;

enum class SurrogateHalf { none, high, low };

SurrogateHalf surrogate_escape_at(std::string_view json, std::size_t at) {
  if (json.size() < at + unicode_escape_bytes || json.substr(at, 2) != "\\u") return SurrogateHalf::none;
  const std::uint16_t unit = parse_integer<std::uint16_t>(json.substr(at + 2, 4), 16).value_or(0);
  if (unit < 0xd800 || unit > 0xdfff) return SurrogateHalf::none;
  return unit < 0xdc00 ? SurrogateHalf::high : SurrogateHalf::low;
}

}  // namespace

std::optional<std::string> escape_lone_surrogates(std::string_view json) {
  std::string escaped;
  std::size_t copied = 0;
  // The search continues after the escaped character, which may be a backslash itself.
  for (std::size_t at = json.find('\\'); at != std::string_view::npos; at = json.find('\\', at + 2)) {
    const SurrogateHalf half = surrogate_escape_at(json, at);
    if (half == SurrogateHalf::high &&
        surrogate_escape_at(json, at + unicode_escape_bytes) == SurrogateHalf::low) {
      at += unicode_escape_bytes;
    } else if (half != SurrogateHalf::none) {
      escaped.append(json.substr(copied, at - copied)).push_back('\\');
      copied = at;
    }
  }
  if (escaped.empty()) return std::nullopt;
  return escaped.append(json.substr(copied));
}

}  // namespace bellwether::ctl
