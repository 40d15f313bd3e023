#include "client/http_call.hpp"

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

std::string path_of_key(std::string_view key) { return "/v1/kv/" + percent_encoded(key); }

}  // namespace bellwether::client
