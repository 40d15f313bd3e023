// base/percent.hpp: decodes the %XX of URLs (RFC 3986, section 2.1).
#pragma once

#include <string>
#include <string_view>

#include "base/parse_integer.hpp"

namespace bellwether {

// A % that is not followed by two hexadecimal digits stays as it is, and so does a +.
inline std::string percent_decoded(std::string_view text) {
  std::string bytes;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const bool may_be_escape = text[at] == '%' && text.size() - at > 2;
    const auto byte = may_be_escape ? parse_integer<unsigned>(text.substr(at + 1, 2), 16) : std::nullopt;
    bytes += byte ? static_cast<char>(*byte) : text[at];
    if (byte) at += 2;
  }
  return bytes;
}

}  // namespace bellwether
