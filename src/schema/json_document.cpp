#include "schema/json_document.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>

#include "base/json_bounds.hpp"
#include "schema/limits.hpp"

namespace bellwether::schema {

Result<nlohmann::json> parse_json_document(std::string_view text) {
  if (excess_of(text, {.depth_max = limits::json_depth_max}) != JsonExcess::none) {
    return failure(std::errc::invalid_argument,
                   "the JSON is nested deeper than " + std::to_string(limits::json_depth_max) + " levels");
  }
  try {
    return nlohmann::json::parse(text);
  } catch (const nlohmann::json::exception& error) {
    // The library's message begins with the name of the exception, and may quote any amount of the input.
    std::string_view cause = error.what();
    cause.remove_prefix(cause.find("] ") + 2);
    constexpr std::size_t cause_bytes_max = 200;
    return failure(
        std::errc::invalid_argument,
        "not JSON: " + std::string(cause.substr(0, std::min(cause.find("; last read"), cause_bytes_max))));
  }
}

}  // namespace bellwether::schema
