// metrics/name_label.hpp: the label for a name that a client has chosen. Alerts join series by it.
#pragma once

#include <string>
#include <string_view>

#include "base/printable.hpp"

namespace bellwether::metrics {

// Backslashes are escaped first, so that two names never get the same label.
inline std::string label_of_name(std::string_view name) {
  std::string escaped;
  for (const char letter : name) escaped.append(letter == '\\' ? 2 : 1, letter);
  return printable(escaped);
}

}  // namespace bellwether::metrics
