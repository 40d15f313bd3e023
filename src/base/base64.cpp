#include "base/base64.hpp"

#include <cstdint>

#include "base/ascii.hpp"

namespace bellwether {
namespace {

constexpr std::string_view alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

}  // namespace

std::string to_base64(std::string_view bytes) {
  std::string text;
  text.reserve((bytes.size() + 2) / 3 * 4);
  for (std::size_t at = 0; at < bytes.size(); at += 3) {
    std::uint32_t group = 0;
    for (std::size_t i = at; i < at + 3; ++i) {
      group = group << 8 | (i < bytes.size() ? static_cast<unsigned char>(bytes[i]) : 0u);
    }
    const std::size_t there = bytes.size() - at;
    text += alphabet[group >> 18];
    text += alphabet[group >> 12 & 63];
    text += there > 1 ? alphabet[group >> 6 & 63] : '=';
    text += there > 2 ? alphabet[group & 63] : '=';
  }
  return text;
}

std::optional<std::string> from_base64(std::string_view text) {
  std::string bytes;
  bytes.reserve(text.size() / 4 * 3);
  std::uint32_t group = 0;
  std::size_t letters = 0;
  std::size_t padding = 0;
  for (const char letter : text) {
    if (letter == '\n' || letter == '\r') continue;
    const auto value = alphabet.find(letter);
    if (letter == '=') {
      ++padding;
    } else if (value == std::string_view::npos || padding > 0) {
      return std::nullopt;
    }
    group = group << 6 | (letter == '=' ? 0u : static_cast<std::uint32_t>(value));
    if (++letters % 4 > 0) continue;
    if (padding > 2) return std::nullopt;
    bytes += static_cast<char>(group >> 16);
    if (padding < 2) bytes += static_cast<char>(group >> 8);
    if (padding < 1) bytes += static_cast<char>(group);
    group = 0;
  }
  if (letters % 4 > 0) return std::nullopt;
  return bytes;
}

std::optional<std::string> from_base64url(std::string_view text) {
  std::string padded;
  for (const char c : text) {
    if (!ascii::is_alphanumeric(c) && c != '-' && c != '_') return std::nullopt;
    padded += c == '-' ? '+' : c == '_' ? '/' : c;
  }
  return from_base64(padded.append((4 - text.size() % 4) % 4, '='));
}

}  // namespace bellwether
