#include "client/http_call.hpp"

#include "base/hex.hpp"
#include "base/printable.hpp"

namespace bellwether::client {

std::string reason_of(const HttpAnswer& answer) {
  std::string why = answer.body.empty() ? "status " + std::to_string(answer.status) : answer.body;
  while (why.ends_with('\n')) why.pop_back();
  return why;
}

bool is_utf8(std::string_view text) {
  while (!text.empty()) {
    const std::size_t length = utf8_length(text);
    if (length == 0) return false;
    text.remove_prefix(length);
  }
  return true;
}

std::string percent_encoded(std::string_view text) {
  std::string encoded;
  for (const char letter : text) {
    const auto byte = static_cast<unsigned char>(letter);
    const bool is_plain = (letter >= 'a' && letter <= 'z') || (letter >= 'A' && letter <= 'Z') ||
                          (letter >= '0' && letter <= '9') ||
                          std::string_view("-_.~/").find(letter) != std::string_view::npos;
    encoded += is_plain ? std::string(1, letter) : '%' + hex_of(byte, 2, capital_hex_digits);
  }
  return encoded;
}

std::string path_of_key(std::string_view key) { return "/v1/kv/" + percent_encoded(key); }

}  // namespace bellwether::client
