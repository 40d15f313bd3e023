#include "settings/plain_text.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "access/secret.hpp"
#include "base/utf8.hpp"

namespace bellwether::settings {
namespace {

using std::string_view_literals::operator""sv;

// The last ones are a no-break space, a narrow one, one without a width, and a byte order mark, in UTF-8.
constexpr std::array blanks{" "sv, "\t"sv, "\r"sv, "\n"sv, "\u00a0"sv, "\u202f"sv, "\u200b"sv, utf8_mark};

constexpr std::array quote_pairs{std::pair{"\""sv, "\""sv}, std::pair{"'"sv, "'"sv}, std::pair{"“"sv, "”"sv},
                                 std::pair{"„"sv, "“"sv}, std::pair{"‘"sv, "’"sv}};

}  // namespace

std::string_view trimmed(std::string_view text) {
  const auto starts = [&](std::string_view blank) { return text.starts_with(blank); };
  const auto ends = [&](std::string_view blank) { return text.ends_with(blank); };
  for (auto blank = blanks.begin(); (blank = std::ranges::find_if(blanks, starts)) != blanks.end();)
    text.remove_prefix(blank->size());
  for (auto blank = blanks.begin(); (blank = std::ranges::find_if(blanks, ends)) != blanks.end();)
    text.remove_suffix(blank->size());
  return text;
}

std::string_view unquoted(std::string_view text) {
  text = trimmed(text);
  for (const auto& [open, close] : quote_pairs) {
    if (text.size() >= open.size() + close.size() && text.starts_with(open) && text.ends_with(close))
      return trimmed(text.substr(open.size(), text.size() - open.size() - close.size()));
  }
  return text;
}

std::vector<std::string_view> parts_of_list(std::string_view text) {
  std::vector<std::string_view> parts;
  std::string_view rest = unquoted(text);
  while (!rest.empty()) {
    const auto end = std::min(rest.find_first_of(",; \t\r\n"), rest.size());
    if (const auto part = unquoted(rest.substr(0, end)); !part.empty()) parts.push_back(part);
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return parts;
}

std::string name_key(std::string_view name) {
  std::string key = lower_case(name);
  std::erase_if(key, [](char c) { return c == '-' || c == '_'; });
  return key;
}

std::string in_quotes(std::string_view text) {
  std::string result(1, '\'');
  return result.append(access::without_secrets(text)).append(1, '\'');
}

std::unexpected<Error> bad_value(std::string_view text, const std::string& why) {
  return failure(std::errc::invalid_argument, in_quotes(text) + why);
}

}  // namespace bellwether::settings
