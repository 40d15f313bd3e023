// settings/config_file.hpp: a file with a line NAME = VALUE for each setting, as editors on any system save it: with a byte
// order mark, with the line ends of Windows or of old Macs, and with or without a last one.
// Errors:  `what` names the file, the line and the cure.
// Threads: no state.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace bellwether::settings {

struct FileLine {
  std::string name;
  std::optional<std::string>
      value;          // without quotes around it or a comment behind it; none: the name stands alone
  std::string place;  // "node.conf line 3"
};

Result<std::vector<FileLine>> read_config_file(const std::string& path);

}  // namespace bellwether::settings
