#include "api/consul/json_fields.hpp"

#include <nlohmann/json.hpp>

#include "api/consul/kv_query.hpp"
#include "api/http/request.hpp"
#include "base/json_bounds.hpp"
#include "settings/amount.hpp"

namespace bellwether::consul {

std::optional<http::Response> parse_body(std::string_view body, nlohmann::json& into,
                                         std::size_t values_max) {
  const JsonExcess excess = excess_of(body, {.depth_max = body_depth_max, .values_max = values_max});
  if (excess == JsonExcess::depth)
    return refuse(413, "the body is nested more than " + std::to_string(body_depth_max) + " levels deep");
  if (excess != JsonExcess::none)
    return refuse(413, "the body has more than " + std::to_string(values_max) + " names and values");
  into = nlohmann::json::parse(body, nullptr, false);
  return std::nullopt;
}

const nlohmann::json* field_of(const nlohmann::json& object, std::string_view name) {
  if (!object.is_object()) return nullptr;
  for (const auto& [each, value] : object.items()) {
    if (value.is_null() || each.size() < name.size()) continue;
    std::string joined = each;
    std::erase(joined, '_');
    if (http::is_same_word(joined, name)) return &value;
  }
  return nullptr;
}

std::string text_of(const nlohmann::json& object, std::string_view name) {
  const nlohmann::json* value = field_of(object, name);
  return value != nullptr && value->is_string() ? value->get<std::string>() : std::string();
}

std::optional<std::chrono::milliseconds> milliseconds_in(const std::string& text) {
  const auto duration = settings::read_duration(text);
  if (!duration) return std::nullopt;
  return std::chrono::duration_cast<std::chrono::milliseconds>(*duration);
}

}  // namespace bellwether::consul
