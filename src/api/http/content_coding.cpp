#include "api/http/content_coding.hpp"

#include <algorithm>
#include <optional>
#include <string>

namespace bellwether::http {
namespace {

// q=0.5 as thousandths; none: that is no weight.
std::optional<int> weight_of(std::string_view parameter) {
  const auto equals = parameter.find('=');
  if (equals == std::string_view::npos || !is_same_word(trimmed(parameter.substr(0, equals)), "q"))
    return std::nullopt;
  const auto text = trimmed(parameter.substr(equals + 1));
  if (text.empty() || text.size() > 5 || (text[0] != '0' && text[0] != '1')) return std::nullopt;
  if (text.size() > 1 && text[1] != '.') return std::nullopt;
  int weight = (text[0] - '0') * 1000;
  int digit_worth = 100;
  for (const char c : text.substr(std::min<std::size_t>(2, text.size()))) {
    if (c < '0' || c > '9') return std::nullopt;
    weight += (c - '0') * digit_worth;
    digit_worth /= 10;
  }
  return std::min(weight, 1000);
}

struct Weights {
  std::optional<int> gzip;
  std::optional<int> identity;
  std::optional<int> others;
};

void take(Weights& weights, std::string_view item) {
  const auto semicolon = item.find(';');
  const auto coding = trimmed(item.substr(0, semicolon));
  int weight = 1000;
  if (semicolon != std::string_view::npos) weight = weight_of(item.substr(semicolon + 1)).value_or(0);
  if (is_same_word(coding, "gzip") || is_same_word(coding, "x-gzip")) {
    weights.gzip = weight;
  } else if (is_same_word(coding, "identity")) {
    weights.identity = weight;
  } else if (coding == "*") {
    weights.others = weight;
  }
}

}  // namespace

bool wants_gzip(std::string_view accept_encoding) {
  Weights weights;
  for_each_item(accept_encoding, [&](std::string_view item) { take(weights, item); });
  const int gzip = weights.gzip.value_or(weights.others.value_or(0));
  return gzip > 0 && gzip >= weights.identity.value_or(0);
}

std::variant<Coding, Refusal> coding_of(const Request& request) {
  const auto name = request.header("content-encoding");
  if (name.empty() || is_same_word(name, "identity")) return Coding::none;
  if (is_same_word(name, "gzip") || is_same_word(name, "x-gzip")) return Coding::gzip;
  return refuse(415, ErrorCode::not_built, "this Content-Encoding is not supported",
                "send the body as it is, or as gzip");
}

}  // namespace bellwether::http
