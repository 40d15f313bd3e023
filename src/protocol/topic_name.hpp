// protocol/topic_name.hpp: which names a topic may have (docs/internals/logs.md, LG1).
#pragma once

#include <algorithm>
#include <string_view>

#include "protocol/limits.hpp"

namespace bellwether {

// This topic always exists, has one partition, and is never compacted.
constexpr std::string_view messages_log_name = "messages";

inline bool is_log_name(std::string_view name) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
  };
  return !name.empty() && name.size() <= limits::log_name_bytes_max && name != "." && name != ".." &&
         std::ranges::all_of(name, is_allowed);
}
constexpr std::string_view log_name_rule =
    "the name of a topic has 1 to 249 letters, digits, dots, underscores or hyphens, and is not . or ..";

}  // namespace bellwether
