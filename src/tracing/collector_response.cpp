#include "tracing/collector_response.hpp"

#include <algorithm>

#include "base/json_bounds.hpp"
#include "base/parse_integer.hpp"
#include "base/printable.hpp"

namespace bellwether::tracing {
namespace {

constexpr std::size_t shown_status_bytes_max = 80;
constexpr std::size_t shown_reason_bytes_max = 200;

// Returns the text from the value of a field on, or an empty text. The body has two fields, and a name in quotes cannot occur within a
// JSON string, so no parser is needed. Protobuf's JSON allows both spellings of a name.
std::string_view from_value_of(std::string_view json, const char* name, const char* other_spelling) {
  for (const char* spelling : {name, other_spelling}) {
    const std::string quoted = std::string("\"") + spelling + "\"";
    const auto at = json.find(quoted);
    if (at == std::string_view::npos) continue;
    return json.substr(std::min(json.size(), json.find_first_not_of(": \t\r\n", at + quoted.size())));
  }
  return {};
}

Rejection rejection_in(std::string_view json) {
  std::string_view count = from_value_of(json, "rejectedSpans", "rejected_spans");
  // A 64-bit number may be written as a string.
  if (count.starts_with('"')) count.remove_prefix(1);
  Rejection rejection{.spans = leading_integer<std::uint64_t>(count)};
  const std::string_view reason = from_value_of(json, "errorMessage", "error_message");
  if (reason.starts_with('"'))
    rejection.reason =
        printable(reason.substr(1, std::min(end_of_json_string(reason, 0) - 1, shown_reason_bytes_max)));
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
