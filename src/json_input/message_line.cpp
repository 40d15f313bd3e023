#include "json_input/message_line.hpp"

#include <chrono>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/json_bounds.hpp"
#include "protocol/limits.hpp"
#include "records/unpacked.hpp"
#include "settings/point_in_time.hpp"

namespace bellwether::json_input {
namespace {

Result<std::int64_t> timestamp_in(const InputJson& line, std::int64_t now_ms) {
  const auto field = line.find(line.contains("own_time") ? "own_time" : "time");
  if (field == line.end()) return now_ms;
  if (field->is_null()) return field.key() == "own_time" ? records::no_time : now_ms;
  if (field->is_number_unsigned() && field->get<std::uint64_t>() <= INT64_MAX)
    return field->get<std::int64_t>();
  const std::string text = field->is_string() ? field->get<std::string>() : "";
  // The parser counts nanoseconds, which overflow in 2262. A time without a zone is in UTC, whichever machine reads it.
  if (text.find('-') == 4 && text >= "1970" && text < "2262") {
    auto time = settings::read_time(text + "Z", {});
    if (!time) time = settings::read_time(text, {});
    if (time) return time->time_since_epoch() / std::chrono::milliseconds(1);
  }
  return wrong("\"" + field.key() +
               "\" is neither a time such as 2026-12-18T10:00:00.000Z nor milliseconds since 1970");
}

}  // namespace

Result<InputJson> parse_line(std::string_view text, std::size_t headers_max) {
  constexpr std::size_t values_of_a_header = 5;
  constexpr std::size_t plain_bytes_of_a_header = 32;
  constexpr std::size_t fields_max = 64;
  const JsonExcess excess =
      excess_of(text, {.depth_max = 3,
                       .values_max = 4 * fields_max + headers_max * values_of_a_header,
                       .plain_bytes_max = 64 * limits::kib + headers_max * plain_bytes_of_a_header,
                       .fields_max = fields_max});
  if (excess == JsonExcess::depth)
    return wrong("it is nested more deeply than a message; a value has to be a string in quotes");
  if (excess != JsonExcess::none)
    return wrong("it has more values or white space than one message with " + std::to_string(headers_max) +
                 " headers; each message takes one line, as with jq -c");
  InputJson line = InputJson::parse(text, nullptr, false);
  if (line.is_object()) return Result<InputJson>(std::in_place, std::move(line));
  return wrong(
      R"(it is not JSON like {"key":"a","message":"5"}; each message takes one line, as with jq -c)");
}

Result<std::optional<std::uint32_t>> number_in(const InputJson& line, const char* name, std::size_t max) {
  const auto field = line.find(name);
  if (field == line.end() || field->is_null()) return std::nullopt;
  if (field->is_number_unsigned() && field->get<std::uint64_t>() <= max) return field->get<std::uint32_t>();
  return wrong("\"" + field.key() + "\" has to be a whole number up to " + std::to_string(max));
}

Result<void> MessageLine::read(const InputJson& line, std::int64_t now_ms) {
  return check_fields(line, {"partition", "offset", "time", "own_time", "key", "key_base64", "headers",
                             "message", "base64"})
      .and_then([&]() -> Result<void> {
        if (!line.contains("message") && !line.contains("base64")) return wrong("it lacks \"message\"");
        return keep(bytes_in(line, "message", "base64"), message_.value);
      })
      .and_then([&] { return keep(bytes_in(line, "key", "key_base64"), message_.key); })
      .and_then([&] { return line.contains("headers") ? read_headers(line.at("headers")) : Result<void>(); })
      .and_then([&] { return timestamp_in(line, now_ms); })
      .transform([&](std::int64_t time_ms) { message_.time_ms = time_ms; })
      .and_then([&] { return number_in(line, "partition", limits::log_parts_max - 1); })
      .transform([&](std::optional<std::uint32_t> partition) { partition_ = partition; });
}

Result<void> MessageLine::keep(Result<std::optional<std::string>> bytes, records::OptionalBytes& view) {
  if (!bytes) return std::unexpected(std::move(bytes.error()));
  if (*bytes) view = bytes_.emplace_front(**std::move(bytes));
  return {};
}

Result<void> MessageLine::read_headers(const InputJson& headers) {
  if (!(headers.is_array() || headers.is_null()) || headers.size() > records::headers_max)
    return wrong(R"("headers" is not a list of up to 65,536 objects like {"name":"id","value":"7"})");
  for (const InputJson& header : headers) {
    const auto done = check_fields(header, {"name", "name_base64", "value", "base64"})
                          .and_then([&] { return required_bytes_in(header, "name", "name_base64"); })
                          .and_then([&](std::string name) {
                            message_.headers.push_back({bytes_.emplace_front(std::move(name)), {}});
                            return keep(bytes_in(header, "value", "base64"), message_.headers.back().value);
                          });
    if (!done) return wrong("in a header, " + done.error().what);
  }
  return {};
}

}  // namespace bellwether::json_input
