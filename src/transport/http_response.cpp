#include "transport/http_response.hpp"

#include <algorithm>

#include "base/ascii.hpp"
#include "base/parse_integer.hpp"

namespace bellwether::transport {
namespace {

constexpr std::string_view http_version_prefix = "HTTP/1.";
constexpr std::size_t status_code_at = std::string_view("HTTP/1.1 ").size();

}  // namespace

std::string header_of(const HttpResponse& response, std::string_view name) {
  for (std::string_view rest = response.head; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find("\r\n"));
    rest.remove_prefix(std::min(line.size() + 2, rest.size()));
    if (line.find(':') == name.size() && ascii::equals_ignoring_case(line.substr(0, name.size()), name))
      return std::string(ascii::trim(line.substr(name.size() + 1)));
  }
  return {};
}

std::string status_text_of(const HttpResponse& response) {
  return response.head.substr(status_code_at, response.head.find("\r\n") - status_code_at);
}

void HttpResponseParser::add(std::string_view bytes) {
  input_ += bytes;
  std::string_view input = input_;
  while (needs_input()) {
    const bool is_body = state_ == State::body || state_ == State::body_until_end || state_ == State::chunk;
    if (!(is_body ? take_body(input) : take_line(input))) break;
  }
  input_.erase(0, input_.size() - input.size());
}

void HttpResponseParser::end() {
  if (needs_input()) state_ = state_ == State::body_until_end ? State::complete : State::malformed;
}

bool HttpResponseParser::take_body(std::string_view& input) {
  const std::string_view taken = state_ == State::body_until_end ? input : input.substr(0, missing_);
  response_.body += taken;
  input.remove_prefix(taken.size());
  if (state_ == State::body_until_end) return false;
  missing_ -= taken.size();
  if (missing_ == 0) state_ = state_ == State::chunk ? State::chunk_end : State::complete;
  return missing_ == 0;
}

bool HttpResponseParser::take_line(std::string_view& input) {
  std::string_view line = input.substr(0, input.find('\n'));
  // Another protocol may never send a line end, so its first bytes have to give it away.
  const bool is_foreign =
      response_.head.empty() && !http_version_prefix.starts_with(input.substr(0, http_version_prefix.size()));
  const std::size_t bytes = line.size() + (state_ == State::head ? head_bytes_ : 0);
  if (is_foreign || bytes > response_head_bytes_max) state_ = State::malformed;
  if (is_malformed() || line.size() == input.size()) return false;
  input.remove_prefix(line.size() + 1);
  head_bytes_ = bytes + 1;
  if (line.ends_with('\r')) line.remove_suffix(1);
  state_ = on_line(line);
  return true;
}

HttpResponseParser::State HttpResponseParser::on_line(std::string_view line) {
  if (state_ == State::chunk_end) return line.empty() ? State::chunk_size : State::malformed;
  if (state_ == State::trailer) return line.empty() ? State::complete : State::trailer;
  if (state_ == State::chunk_size) {
    const auto size = parse_integer<std::size_t>(ascii::trim(line.substr(0, line.find(';'))), 16);
    if (!size) return State::malformed;
    missing_ = *size;
    return missing_ == 0 ? State::trailer : State::chunk;
  }
  if (line.empty()) return on_end_of_head();
  response_.head.append(line).append("\r\n");
  return State::head;
}

HttpResponseParser::State HttpResponseParser::on_end_of_head() {
  const std::string text = response_.head.size() > status_code_at ? status_text_of(response_) : "";
  const int status = parse_integer<int>(text.substr(0, text.find(' '))).value_or(0);
  if (status < 100 || status > 999) return State::malformed;
  // An interim response, such as 100 Continue, is skipped.
  if (status < 200) {
    response_.head.clear();
    return State::head;
  }
  const std::string length = header_of(response_, "Content-Length");
  const auto size = parse_integer<std::size_t>(length);
  if (!length.empty() && !size) return State::malformed;
  missing_ = size.value_or(0);
  response_.status = status;
  if (!has_body_ || status == 204 || status == 304) return State::complete;
  if (ascii::equals_ignoring_case(header_of(response_, "Transfer-Encoding"), "chunked"))
    return State::chunk_size;
  return length.empty() ? State::body_until_end : State::body;
}

}  // namespace bellwether::transport
