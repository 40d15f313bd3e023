// base/join.hpp: builds a list as text, with a separator between its items.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace bellwether {

// Adds an item to a list that is built step by step. An empty item at the front leaves no separator.
inline void add_to_list(std::string& list, std::string_view item, std::string_view separator = ", ") {
  if (!list.empty()) list += separator;
  list += item;
}

template <typename Items, typename ToText = std::identity>
std::string join(const Items& items, std::string_view separator = ", ", const ToText& to_text = {}) {
  std::string list;
  for (const auto& item : items) add_to_list(list, std::invoke(to_text, item), separator);
  return list;
}

}  // namespace bellwether
