#include "api/grpc/grpc_text.hpp"

#include <array>
#include <cstddef>
#include <cstdint>

#include "base/hex.hpp"
#include "base/parse_integer.hpp"

namespace bellwether::grpc {
namespace {

struct CodeText {
  std::string_view number;
  std::string_view name;
};

constexpr std::array<CodeText, 17> code_texts = {{{"0", "OK"},
                                                  {"1", "CANCELLED"},
                                                  {"2", "UNKNOWN"},
                                                  {"3", "INVALID_ARGUMENT"},
                                                  {"4", "DEADLINE_EXCEEDED"},
                                                  {"5", "NOT_FOUND"},
                                                  {"6", "ALREADY_EXISTS"},
                                                  {"7", "PERMISSION_DENIED"},
                                                  {"8", "RESOURCE_EXHAUSTED"},
                                                  {"9", "FAILED_PRECONDITION"},
                                                  {"10", "ABORTED"},
                                                  {"11", "OUT_OF_RANGE"},
                                                  {"12", "UNIMPLEMENTED"},
                                                  {"13", "INTERNAL"},
                                                  {"14", "UNAVAILABLE"},
                                                  {"15", "DATA_LOSS"},
                                                  {"16", "UNAUTHENTICATED"}}};

std::optional<std::chrono::nanoseconds> unit_of(char letter) {
  switch (letter) {
    case 'H':
      return std::chrono::hours(1);
    case 'M':
      return std::chrono::minutes(1);
    case 'S':
      return std::chrono::seconds(1);
    case 'm':
      return std::chrono::milliseconds(1);
    case 'u':
      return std::chrono::microseconds(1);
    case 'n':
      return std::chrono::nanoseconds(1);
    default:
      return std::nullopt;
  }
}

}  // namespace

std::optional<std::chrono::nanoseconds> read_timeout(std::string_view text) {
  constexpr std::size_t digits_max = 8;
  constexpr std::chrono::hours longest(24 * 365);  // a sum with the time of now must not overflow
  if (text.size() < 2 || text.size() > digits_max + 1) return std::nullopt;
  const auto unit = unit_of(text.back());
  text.remove_suffix(1);
  const auto count = parse_integer<std::uint32_t>(text);
  if (!unit || !count) return std::nullopt;
  return *count > longest / *unit ? longest : *count * *unit;
}

bool is_grpc(std::string_view content_type) {
  constexpr std::string_view grpc = "application/grpc";
  if (!content_type.starts_with(grpc)) return false;
  const auto rest = content_type.substr(grpc.size());
  return rest.empty() || rest.front() == ';' || rest == "+proto" || rest.starts_with("+proto;");
}

std::string percent_encoded(std::string_view text) {
  std::string encoded;
  encoded.reserve(text.size());
  for (const char character : text) {
    const auto byte = static_cast<unsigned char>(character);
    const bool is_plain = byte >= 0x20 && byte <= 0x7E && character != '%';
    encoded += is_plain ? std::string(1, character) : '%' + hex_of(byte, 2, capital_hex_digits);
  }
  return encoded;
}

std::string_view number_of(Code code) { return code_texts.at(static_cast<std::size_t>(code)).number; }
std::string_view name_of(Code code) { return code_texts.at(static_cast<std::size_t>(code)).name; }

}  // namespace bellwether::grpc
