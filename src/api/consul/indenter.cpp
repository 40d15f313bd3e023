#include "api/consul/indenter.hpp"

#include <utility>

namespace bellwether::consul {

std::string Indenter::indented(std::string_view json) {
  std::string text;
  text.reserve(2 * json.size());
  for (const char letter : json) {
    if (!is_in_string_) {
      lay_out(letter, text);
      continue;
    }
    text += letter;
    is_in_string_ = is_escaped_ || letter != '"';
    is_escaped_ = !is_escaped_ && letter == '\\';
  }
  if (depth_ == 0 && !json.empty()) text += '\n';
  return text;
}

void Indenter::lay_out(char letter, std::string& text) {
  constexpr std::size_t blanks_per_level = 4;
  const auto break_line = [&] { text.append("\n").append(depth_ * blanks_per_level, ' '); };
  const bool opens = letter == '[' || letter == '{';
  const bool closes = letter == ']' || letter == '}';
  if (closes) --depth_;
  if (std::exchange(has_just_opened_, opens) != closes) break_line();
  text += letter;
  if (opens) ++depth_;
  if (letter == ',') break_line();
  if (letter == ':') text += ' ';
  is_in_string_ = letter == '"';
}

}  // namespace bellwether::consul
