// ctl/key_lines.hpp: keys as lines of JSON, as `export` prints them and as a person has edited them since.
// Errors:  name the line and what is wrong in it.
// Threads: no state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace bellwether::ctl {

struct KeyLine {
  std::string key;
  std::string value;
  std::uint64_t flags = 0;
  std::size_t line = 0;  // counted from 1
};

// Takes a text with the line ends of any system, with a byte order mark, and with empty lines.
Result<std::vector<KeyLine>> read_key_lines(std::string_view text);

}  // namespace bellwether::ctl
