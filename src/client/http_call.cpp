#include "client/http_call.hpp"

namespace bellwether::client {

std::string reason_of(const HttpAnswer& answer) {
  std::string why = answer.body.empty() ? "status " + std::to_string(answer.status) : answer.body;
  while (why.ends_with('\n')) why.pop_back();
  return why;
}

std::string path_of_key(std::string_view key) { return "/v1/kv/" + percent_encoded(key); }

}  // namespace bellwether::client
