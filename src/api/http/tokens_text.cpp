#include "api/http/tokens_text.hpp"

#include <nlohmann/json.hpp>
#include <utility>

namespace bellwether::http {

std::string json_of(const std::vector<service::Service::TokenInUse>& tokens) {
  using nlohmann::ordered_json;
  ordered_json list = ordered_json::array();
  for (const auto& token : tokens) {
    ordered_json object = {
        {"name", token.name}, {"secret", token.secret}, {"last_day", nullptr}, {"rights", token.rights}};
    if (!token.last_day.empty()) object["last_day"] = token.last_day;
    list.push_back(std::move(object));
  }
  return ordered_json{{"tokens", std::move(list)}}.dump() + "\n";
}

}  // namespace bellwether::http
