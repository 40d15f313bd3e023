#include "schema/avro/names.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include "base/ascii.hpp"
#include "base/join.hpp"
#include "base/printable.hpp"
#include "base/utf8.hpp"
#include "schema/limits.hpp"

namespace bellwether::schema::avro {
namespace {

// The specification allows only ASCII, but Java allows the letters and digits of all scripts, and its users rely on that.
// Unicode's tables are large and change, so only these ranges of signs and spaces are refused. UTF-8 sorts by code point.
constexpr std::array<std::pair<std::string_view, std::string_view>, 9> ranges_without_letters = {{
    {"\u0080", "\u00A9"},
    {"\u00AB", "\u00B4"},
    {"\u00B6", "\u00B9"},
    {"\u00BB", "\u00BF"},
    {"\u00D7", "\u00D7"},
    {"\u2000", "\u206F"},
    {"\u20A0", "\u20FF"},
    {"\u2190", "\u2BFF"},
    {"\U00010000", "\U0010FFFF"},
}};

bool is_name_character(std::string_view character) {
  if (character.size() == 1) return ascii::is_alphanumeric(character[0]) || character[0] == '_';
  return !character.empty() && std::ranges::none_of(ranges_without_letters, [character](const auto& range) {
    return character >= range.first && character <= range.second;
  });
}

bool is_valid_name(std::string_view name) {
  if (name.empty() || ascii::is_digit(name[0])) return false;
  while (!name.empty()) {
    const std::size_t length = utf8_length(name);
    if (!is_name_character(name.substr(0, length))) return false;
    name.remove_prefix(length);
  }
  return true;
}

std::string too_long(std::string_view text) {
  return in_quotes(text) + " is longer than " + std::to_string(limits::avro_name_bytes_max) + " bytes";
}

std::string abridged(std::string_view text) {
  constexpr std::size_t shown_bytes_max = 100;
  return printable(text.substr(0, shown_bytes_max)) + (text.size() > shown_bytes_max ? "..." : "");
}

}  // namespace

Name split_name(std::string_view text, std::string_view enclosing_space) {
  const std::size_t dot = text.rfind('.');
  if (dot == std::string_view::npos) return {std::string(text), enclosing_space};
  return {std::string(text.substr(dot + 1)), text.substr(0, dot)};
}

std::optional<std::string> name_problem(std::string_view simple_name) {
  if (simple_name.size() > limits::avro_name_bytes_max) return too_long(simple_name);
  if (is_valid_name(simple_name)) return std::nullopt;
  return in_quotes(simple_name) +
         " is not a valid name; use letters, digits and _, and do not begin with a digit";
}

std::optional<std::string> namespace_problem(std::string_view space) {
  if (space.size() > limits::avro_name_bytes_max) return too_long(space);
  for (std::size_t begin = 0; !space.empty() && begin <= space.size();) {
    const std::size_t end = std::min(space.find('.', begin), space.size());
    if (const auto problem = name_problem(space.substr(begin, end - begin))) {
      return "in the namespace " + in_quotes(space) + ", " + *problem;
    }
    begin = end + 1;
  }
  return std::nullopt;
}

std::string in_quotes(std::string_view text) { return "\"" + abridged(text) + "\""; }

std::string FieldPath::describe(std::string_view cause) const {
  if (fields_.empty()) return std::string(cause);
  constexpr std::size_t shown_fields_max = 10;
  const std::size_t hidden = fields_.size() - std::min(fields_.size(), shown_fields_max);
  std::string path;
  for (std::size_t at = hidden; at < fields_.size(); ++at) add_to_list(path, abridged(fields_[at]), ".");
  return (hidden > 0 ? "field ..." : "field ") + path + ": " + std::string(cause);
}

}  // namespace bellwether::schema::avro
