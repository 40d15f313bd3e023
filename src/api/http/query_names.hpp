// api/http/query_names.hpp: the names and values in the query of a URL.
// Threads: no state.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>

namespace bellwether::http {

// Calls `visit` with each name and value until it returns false. Both are views of `query`, even if they are empty.
template <typename Visit>
void for_each_parameter(std::string_view query, Visit visit) {
  while (!query.empty()) {
    const auto parameter = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(parameter.size() + 1, query.size()));
    const auto name = parameter.substr(0, parameter.find('='));
    if (!visit(name, parameter.substr(std::min(name.size() + 1, parameter.size())))) return;
  }
}

// Returns the value behind `name=` as it was sent, an empty one if the name has no =, or nullopt if `query` lacks the name.
std::optional<std::string_view> query_value(std::string_view query, std::string_view name);

// Returns nullopt unless the value is a whole number.
std::optional<std::uint64_t> number_of(std::string_view value);
// Takes true, 1, yes, on or nothing, and false, 0, no or off, in any case. Returns nullopt for another value.
std::optional<bool> flag_of(std::string_view value);
// Returns true if the query sets the flag. refuse_unapplied() has checked its value.
bool has_flag(std::string_view query, std::string_view name);

}  // namespace bellwether::http
