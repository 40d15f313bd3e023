// base/parse_integer.hpp: reads an integer from text. Only a signed type accepts "-", and none accepts "+" or a blank.
#pragma once

#include <charconv>
#include <optional>
#include <string_view>

namespace bellwether {

// Returns nullopt unless the whole text is an integer that fits the type.
template <typename Integer>
std::optional<Integer> parse_integer(std::string_view text, int base = 10) {
  Integer value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

// Returns the integer with which the text begins, or 0 if there is none or it does not fit the type.
template <typename Integer>
Integer leading_integer(std::string_view text, int base = 10) {
  Integer value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value, base);
  return value;
}

}  // namespace bellwether
