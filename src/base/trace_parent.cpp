#include "base/trace_parent.hpp"

#include <cstddef>
#include <optional>

#include "base/hex.hpp"

namespace bellwether {
namespace {

// Trace Context allows no capital letters.
std::optional<std::uint64_t> trace_number(std::string_view digits) {
  std::uint64_t number = 0;
  for (const char digit : digits) {
    const std::size_t value = hex_digits.find(digit);
    if (value == std::string_view::npos) return std::nullopt;
    number = number << 4 | value;
  }
  return number;
}

}  // namespace

//   00-0123456789abcdef0123456789abcdef-0123456789abcdef-01
//   0  3               19               36               53
TraceParent read_traceparent(std::string_view text) {
  constexpr std::size_t known_bytes = 55;
  constexpr std::uint64_t forbidden_version = 0xff;
  constexpr std::uint64_t sampled = 1;
  if (text.size() < known_bytes || text[2] != '-' || text[35] != '-' || text[52] != '-') return {};
  const auto version = trace_number(text.substr(0, 2));
  const auto high = trace_number(text.substr(3, 16));
  const auto low = trace_number(text.substr(19, 16));
  const auto span = trace_number(text.substr(36, 16));
  const auto flags = trace_number(text.substr(53, 2));
  if (!version || !high || !low || !span || !flags || *version == forbidden_version) return {};
  // A later version may have more fields, each behind a dash.
  if (text.size() > known_bytes && (*version == 0 || text[known_bytes] != '-')) return {};
  if ((*high == 0 && *low == 0) || *span == 0 || (*flags & sampled) == 0) return {};
  return {*high, *low, *span};
}

std::string to_string(const TraceParent& parent) {
  return "00-" + trace_id_text(parent) + '-' + span_id_text(parent.span) + "-01";
}

std::string trace_id_text(const TraceParent& parent) {
  return span_id_text(parent.trace_high) + span_id_text(parent.trace_low);
}

std::string span_id_text(std::uint64_t span) { return hex_of(span, 16); }

}  // namespace bellwether
