// base/hex.hpp: writes numbers and bytes as hexadecimal digits.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace bellwether {

constexpr std::string_view hex_digits = "0123456789abcdef";
constexpr std::string_view capital_hex_digits = "0123456789ABCDEF";

// Returns the last `count` digits of the number, with leading zeros.
inline std::string hex_of(std::uint64_t number, std::size_t count, std::string_view digits = hex_digits) {
  std::string text(count, '0');
  for (; count > 0; number >>= 4) text[--count] = digits[number & 15];
  return text;
}

std::string hex_of_bytes(const auto& bytes) {
  std::string text;
  for (const auto byte : bytes) text += hex_of(static_cast<unsigned char>(byte), 2);
  return text;
}

}  // namespace bellwether
