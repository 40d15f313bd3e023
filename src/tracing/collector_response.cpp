#include "tracing/collector_response.hpp"

#include <algorithm>
#include <charconv>
#include <optional>

#include "base/json_bounds.hpp"
#include "base/printable.hpp"
#include "settings/plain_text.hpp"

namespace bellwether::tracing {
namespace {

constexpr std::string_view line_end = "\r\n";
constexpr std::string_view head_end = "\r\n\r\n";
constexpr std::size_t status_at = std::string_view("HTTP/1.1 ").size();
constexpr std::size_t shown_status_bytes_max = 80;
constexpr std::size_t shown_reason_bytes_max = 200;

struct ResponseBody {
  std::string text;
  bool is_complete = false;
};

// Returns the number with which the text begins, or 0.
std::uint64_t leading_number(std::string_view text, int base) {
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number, base);
  return number;
}

// Both `head` and `name` are in lower case.
std::optional<std::string_view> header_in(std::string_view head, const std::string& name) {
  const std::string front = std::string(line_end) + name + ":";
  const auto at = head.find(front);
  if (at == std::string_view::npos) return std::nullopt;
  head.remove_prefix(at + front.size());
  return settings::trimmed(head.substr(0, head.find(line_end)));
}

ResponseBody joined_chunks(std::string_view rest) {
  ResponseBody body;
  for (auto end = rest.find(line_end); end != std::string_view::npos && !body.is_complete;
       end = rest.find(line_end)) {
    const std::uint64_t size = leading_number(rest, 16);
    rest.remove_prefix(end + line_end.size());
    const std::string_view chunk = rest.substr(0, size);
    body.text += chunk;
    body.is_complete = size == 0;
    rest.remove_prefix(std::min(rest.size(), chunk.size() + line_end.size()));
  }
  return body;
}

ResponseBody body_of(std::string_view response) {
  const auto end = response.find(head_end);
  if (end == std::string_view::npos) return {};
  const std::string head = settings::lower_case(response.substr(0, end));
  const std::string_view rest = response.substr(end + head_end.size());
  if (header_in(head, "transfer-encoding") == "chunked") return joined_chunks(rest);
  const auto length = header_in(head, "content-length");
  return {std::string(rest), length && rest.size() >= leading_number(*length, 10)};
}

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
  Rejection rejection{.spans = leading_number(count, 10)};
  const std::string_view reason = from_value_of(json, "errorMessage", "error_message");
  if (reason.starts_with('"'))
    rejection.reason =
        printable(reason.substr(1, std::min(end_of_json_string(reason, 0) - 1, shown_reason_bytes_max)));
  return rejection;
}

// Returns the first line from its status on, such as "200 OK", or an empty text if the response is not HTTP.
std::string_view status_of(std::string_view response) {
  if (!response.starts_with("HTTP/1.") || response.size() <= status_at) return {};
  response.remove_prefix(status_at);
  return response.substr(0, std::min(response.find('\r'), shown_status_bytes_max));
}

}  // namespace

bool is_complete_response(std::string_view response) {
  if (response.find(head_end) == std::string_view::npos) return false;
  const std::string_view status = status_of(response);
  return !status.starts_with('2') || status.starts_with("204") || body_of(response).is_complete;
}

Result<Rejection> verdict_of(std::string_view response) {
  const std::string_view status = status_of(response);
  if (status.empty()) {
    return failure(
        std::errc::io_error,
        "it gives no answer in HTTP/1.1. Look at the scheme and the port: collectors usually take OTLP over "
        "HTTP at 4318, and gRPC at 4317");
  }
  if (!status.starts_with('2')) return failure(std::errc::io_error, "it answers " + printable(status));
  return rejection_in(body_of(response).text);
}

}  // namespace bellwether::tracing
