#include "api/registry/decode_task.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/registry/keys.hpp"
#include "api/registry/limits.hpp"
#include "api/registry/responses.hpp"

namespace bellwether::registry {
namespace {

// A serializer begins each value with a zero byte and the id.
constexpr std::size_t value_header_bytes = 5;

std::optional<SchemaId> id_of_value(std::string_view value) {
  if (value.size() < value_header_bytes || value.front() != '\0') return std::nullopt;
  return keys::last_number(value.substr(0, value_header_bytes));
}

// Returns the fields of the result that follow the id.
std::string decode_payload(const Job& job, SchemaId id, std::string_view payload) {
  const auto error = [](const std::string& text) { return R"(,"error":)" + json_of_string(text); };
  if (job.view.text_bytes(id) == 0)
    return error("no schema has the id " + std::to_string(id) + (job.is_latest ? "" : " at this member"));
  const auto parsed = job.schemas.of_id(job.view, id);
  if (!parsed) return error("the schema " + std::to_string(id) + " cannot be parsed: " + parsed.error().what);
  const schema::Decoded decoded = (*parsed)->decode(payload);
  return R"(,"json":)" + json_of_string(decoded.json) + (decoded.error ? error(*decoded.error) : "");
}

std::string decode_value(const Job& job, std::string_view value) {
  const auto id = id_of_value(value);
  if (!id) return R"({"error":"the value does not begin with a zero byte and a schema's id"})";
  return R"({"id":)" + std::to_string(*id) + decode_payload(job, *id, value.substr(value_header_bytes)) + "}";
}

Checked<Step> decode_values(const Job& job, std::string_view body, bool is_local) {
  const auto values = read_decode_request(body);
  if (!values) return tl::unexpected(values.error());
  const auto is_missing = [&job](const std::string& value) {
    const auto id = id_of_value(value);
    return id && job.view.text_bytes(*id) == 0;
  };
  if (!job.is_latest && !is_local && std::ranges::any_of(*values, is_missing))
    return Step{.needs_latest = true};

  const auto until = std::chrono::steady_clock::now() + decoding_within;
  std::string response = R"({"results":[)";
  for (const std::string& value : *values) {
    if (response.back() != '[') response += ',';
    response += decode_value(job, value);
    if (response.size() >= decoded_bytes_max || std::chrono::steady_clock::now() >= until) break;
  }
  return Step{.response = std::move(response += "]}")};
}

}  // namespace

Task decode_task(Call call) {
  return [body = std::move(call.body), is_local = call.parameters.local](const Job& job) {
    return decode_values(job, body.text(), is_local);
  };
}

}  // namespace bellwether::registry
