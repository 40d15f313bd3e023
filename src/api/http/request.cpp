#include "api/http/request.hpp"

#include <algorithm>
#include <utility>

#include "api/http/limits.hpp"
#include "protocol/error_answer.hpp"

namespace bellwether::http {
namespace {

char lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

}  // namespace

std::string_view Request::header(std::string_view name) const {
  const auto found = std::ranges::find(headers, name, &Header::name);
  return found == headers.end() ? std::string_view() : std::string_view(found->value);
}

bool Request::has(std::string_view name) const {
  return std::ranges::find(headers, name, &Header::name) != headers.end();
}

std::string_view Request::body() const {
  return message.empty() ? std::string_view() : message.text().substr(limits::message_prefix_bytes);
}

namespace {

// A client that goes through a proxy sends the whole address.
std::string_view without_origin(std::string_view target) {
  const auto scheme_end = target.starts_with("http://") ? 7u : target.starts_with("https://") ? 8u : 0u;
  if (scheme_end == 0) return target;
  const auto slash = target.find('/', scheme_end);
  return slash == std::string_view::npos ? std::string_view("/") : target.substr(slash);
}

}  // namespace

Target target_of(const Request& request) {
  const auto target = without_origin(request.target);
  const auto question = target.find('?');
  return {.path = target.substr(0, question),
          .query = question == std::string_view::npos ? std::string_view() : target.substr(question + 1)};
}

Refusal refuse(int status, ErrorCode code, std::string message, std::string hint) {
  return {status, refusal(code, std::move(message), std::move(hint))};
}

bool is_same_word(std::string_view left, std::string_view right) {
  return std::ranges::equal(left, right, {}, lower, lower);
}

std::string_view trimmed(std::string_view text) {
  const auto begin = text.find_first_not_of(" \t");
  if (begin == std::string_view::npos) return {};
  return text.substr(begin, text.find_last_not_of(" \t") + 1 - begin);
}

}  // namespace bellwether::http
