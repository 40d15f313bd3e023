// transport/same_address.hpp: compares two HOST:PORT without looking up a name.
#pragma once

#include <string>
#include <string_view>

#include "base/ascii.hpp"

namespace bellwether::transport {

// Ignores the case of letters, and takes localhost for 127.0.0.1.
inline bool is_same_address(std::string_view left, std::string_view right) {
  const auto canonical = [](std::string_view address) {
    const std::string lower = ascii::lower_case(address);
    return lower.starts_with("localhost:") ? "127.0.0.1" + lower.substr(lower.find(':')) : lower;
  };
  return canonical(left) == canonical(right);
}

}  // namespace bellwether::transport
