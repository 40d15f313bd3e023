#include "ctl/schemas/value_decoder.hpp"

#include <nlohmann/json.hpp>

#include "base/assert.hpp"
#include "base/base64.hpp"
#include "base/json_bounds.hpp"
#include "base/printable.hpp"

namespace bellwether::ctl {
namespace {

bool has_schema_id(std::string_view value) { return value.starts_with('\0'); }

bool is_sent_for_decoding(std::string_view value) {
  return has_schema_id(value) && value.size() <= ValueDecoder::value_bytes_max;
}

std::string text_field(const nlohmann::json& object, const char* name) {
  const auto field = object.find(name);
  return field != object.end() && field->is_string() ? field->get<std::string>() : "";
}

// The JSON stays a text, because a parser would round its numbers.
DecodedValue decoded_value_in(const nlohmann::json& result) {
  if (const std::string error = text_field(result, "error"); !error.empty())
    return {.error = printable(error)};
  std::string json = text_field(result, "json");
  // JSON has these bytes only as white space between its tokens.
  std::erase_if(json, [](char byte) { return static_cast<unsigned char>(byte) < ' '; });
  if (json.empty()) return {.error = "the member has returned no JSON"};
  return {.json = std::move(json)};
}

}  // namespace

Result<DecodedValue> ValueDecoder::next() {
  BELLWETHER_ASSERT(next_ < values_.size());
  const std::size_t index = next_++;
  if (!has_schema_id(values_[index])) return DecodedValue();
  if (!is_sent_for_decoding(values_[index])) return DecodedValue{.error = "it is longer than 2 MiB"};
  if (results_.empty()) {
    if (const Result<void> decoded = decode_batch(index); !decoded) return std::unexpected(decoded.error());
  }
  DecodedValue result = std::move(results_.front());
  results_.pop_front();
  return result;
}

Result<void> ValueDecoder::decode_batch(std::size_t first) {
  std::string list;
  std::size_t count = 0;
  std::size_t bytes = 0;
  for (std::size_t index = first; index < values_.size() && count < batch_values_max; ++index) {
    if (!is_sent_for_decoding(values_[index])) continue;
    bytes += values_[index].size();
    if (count > 0 && bytes > batch_bytes_max) break;
    list.append(count++ == 0 ? "\"" : ",\"").append(to_base64(values_[index])).append("\"");
  }
  const auto response = call_({"POST", "/v1/decode", "{\"values\":[" + list + "]}"});
  if (!response) return std::unexpected(response.error());
  const bool is_bounded = excess_of(response->body, {.depth_max = 8}) == JsonExcess::none;
  const auto body = nlohmann::json::parse(is_bounded ? std::string_view(response->body) : "", nullptr, false);
  if (response->status != 200) {
    const std::string message = printable(text_field(body, "message"));
    return failure(std::errc::io_error,
                   message.empty() ? "status " + std::to_string(response->status) : message);
  }
  const auto results = body.find("results");
  if (results == body.end() || !results->is_array() || results->empty() || results->size() > count)
    return failure(std::errc::protocol_error, "the member sent an unexpected response");
  for (const nlohmann::json& result : *results) results_.push_back(decoded_value_in(result));
  return {};
}

}  // namespace bellwether::ctl
