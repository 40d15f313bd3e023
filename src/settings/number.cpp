#include "settings/number.hpp"

#include <algorithm>
#include <charconv>
#include <string>

#include "base/ascii.hpp"
#include "settings/plain_text.hpp"

namespace bellwether::settings {
namespace {

using ascii::is_digit;

// Without a plus, and without what only parts the thousands.
std::string digits_of(std::string_view text) {
  text = unquoted(text);
  if (text.starts_with('+')) text.remove_prefix(1);
  std::string digits;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool parts = text[i] == ' ' || text[i] == '_' || text[i] == '\'';
    const bool is_inside = i > 0 && i + 1 < text.size() && is_digit(text[i - 1]) && is_digit(text[i + 1]);
    if (!parts || !is_inside) digits += text[i];
  }
  return digits;
}

// Nothing, or why a text is no number although a person may take it for one.
std::string known_mistake(std::string_view digits) {
  if (digits.size() > 1 && digits.front() == '-' && is_digit(digits[1])) return " is negative";
  if (!digits.empty() && digits.find(',') != digits.npos &&
      std::ranges::all_of(digits, [](char c) { return is_digit(c) || c == ',' || c == '.'; })) {
    return " has a comma, which may separate thousands or begin a fraction: write 1000 or 0.5";
  }
  return {};
}

}  // namespace

Result<std::uint64_t> read_whole_number(std::string_view text) {
  const std::string digits = digits_of(text);
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  const bool is_whole = end == digits.data() + digits.size();
  if (is_whole && error == std::errc()) return number;
  if (is_whole && error == std::errc::result_out_of_range) return bad_value(text, " is too large");
  if (const std::string mistake = known_mistake(digits); !mistake.empty()) return bad_value(text, mistake);
  return bad_value(text, " is not a whole number");
}

Result<long double> read_number(std::string_view text) {
  const std::string digits = digits_of(text);
  long double number = 0;
  const bool begins =
      !digits.empty() && (is_digit(digits.front()) || digits.front() == '.');  // no inf, no nan
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (begins && error == std::errc() && end == digits.data() + digits.size()) return number;
  if (const std::string mistake = known_mistake(digits); !mistake.empty()) return bad_value(text, mistake);
  return bad_value(text, " is not a number");
}

}  // namespace bellwether::settings
