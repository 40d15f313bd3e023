#include "api/http/query_names.hpp"

#include <initializer_list>

#include "base/ascii.hpp"
#include "base/parse_integer.hpp"

namespace bellwether::http {

std::optional<std::string_view> query_value(std::string_view query, std::string_view name) {
  std::optional<std::string_view> found;
  for_each_parameter(query, [&](std::string_view each, std::string_view value) {
    if (each == name) found = value;
    return !found;
  });
  return found;
}

std::optional<std::uint64_t> number_of(std::string_view value) { return parse_integer<std::uint64_t>(value); }

std::optional<bool> flag_of(std::string_view value) {
  const auto is_among = [value](std::initializer_list<std::string_view> words) {
    return std::ranges::any_of(
        words, [value](std::string_view word) { return ascii::equals_ignoring_case(value, word); });
  };
  if (is_among({"", "true", "1", "yes", "on"})) return true;
  if (is_among({"false", "0", "no", "off"})) return false;
  return std::nullopt;
}

bool has_flag(std::string_view query, std::string_view name) {
  const auto value = query_value(query, name);
  return value && flag_of(*value).value_or(false);
}

}  // namespace bellwether::http
