#include "tracing/collector_response.hpp"

#include <nlohmann/json.hpp>

#include "base/parse_integer.hpp"
#include "base/printable.hpp"

namespace bellwether::tracing {
namespace {

constexpr std::size_t shown_status_bytes_max = 80;
constexpr std::size_t shown_reason_bytes_max = 200;

// Returns null if `object` lacks the field. Protobuf's JSON allows both spellings of a name.
const nlohmann::json& field_of(const nlohmann::json& object, const char* name, const char* other_spelling) {
  static const nlohmann::json missing;
  for (const char* spelling : {name, other_spelling}) {
    if (const auto found = object.find(spelling); found != object.end()) return *found;
  }
  return missing;
}

Rejection rejection_in(std::string_view body) {
  const auto response = nlohmann::json::parse(body, nullptr, false);
  const auto& partial = field_of(response, "partialSuccess", "partial_success");
  Rejection rejection;
  const auto& count = field_of(partial, "rejectedSpans", "rejected_spans");
  if (count.is_number_unsigned()) rejection.spans = count.get<std::uint64_t>();
  // A 64-bit number may be written as a string.
  if (count.is_string()) rejection.spans = leading_integer<std::uint64_t>(count.get<std::string>());
  const auto& reason = field_of(partial, "errorMessage", "error_message");
  if (reason.is_string())
    rejection.reason = printable(reason.get<std::string>().substr(0, shown_reason_bytes_max));
  return rejection;
}

// A collector responds with JSON, with Protobuf or with nothing. Many web servers have a page for every path.
bool is_from_collector(const transport::HttpResponse& response) {
  const std::string type = header_of(response, "Content-Type");
  if (type.starts_with("text/html")) return false;
  const std::size_t first = response.body.find_first_not_of(" \t\r\n");
  return first == std::string::npos || response.body[first] == '{' ||
         type.find("protobuf") != std::string::npos;
}

}  // namespace

bool has_verdict(const transport::HttpResponseParser& parser) {
  return !parser.needs_input() || parser.response().status >= 300;
}

Result<Rejection> verdict_of(const transport::HttpResponse& response) {
  if (response.status == 0) {
    return failure(
        std::errc::io_error,
        "it gives no answer in HTTP/1.1. Look at the scheme and the port: collectors usually take OTLP over "
        "HTTP at 4318, and gRPC at 4317");
  }
  if (response.status < 300 && !is_from_collector(response)) {
    return failure(std::errc::io_error,
                   "it answers with a web page or other text instead of OTLP. Check the port and the path of "
                   "--traces, and whether a proxy asks for a login");
  }
  if (response.status < 300) return rejection_in(response.body);
  return failure(std::errc::io_error,
                 "it answers " + printable(status_text_of(response).substr(0, shown_status_bytes_max)));
}

}  // namespace bellwether::tracing
