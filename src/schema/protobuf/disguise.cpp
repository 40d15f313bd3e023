#include "schema/protobuf/disguise.hpp"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "base/ascii.hpp"
#include "base/hex.hpp"
#include "schema/outline.hpp"

namespace bellwether::schema::protobuf {
namespace {

constexpr std::size_t member_digits = 16;

bool is_word_character(char c) { return ascii::is_alphanumeric(c) || c == '_' || c == '.' || c == '-'; }

// Returns the length of the comment or the string at the start of the text, or 0.
std::size_t bytes_of_comment_or_string(std::string_view text) {
  const auto through = [text](std::string_view closer) {
    const std::size_t found = text.find(closer, 2);
    return found == text.npos ? text.size() : found + closer.size();
  };
  if (text.starts_with("//")) return through("\n");
  if (text.starts_with("/*")) return through("*/");
  if (!text.starts_with('"') && !text.starts_with('\'')) return 0;
  std::size_t at = 1;
  while (at < text.size() && text[at] != text.front()) at += text[at] == '\\' ? 2U : 1U;
  return std::min(at + 1, text.size());
}

void append_word(std::string& out, std::string_view word) {
  const std::size_t first = word.find_first_not_of('.');
  const bool is_name = first != word.npos && word[first] != '-' && !ascii::is_digit(word[first]);
  for (std::size_t at = 0; at < word.size(); ++at) {
    if (is_name && word[at] == '-') {
      out.append(disguise_mark).push_back('H');
      continue;
    }
    if (is_name && ascii::is_digit(word[at]) && word[at - 1] == '.') out.append(disguise_mark).push_back('N');
    out += word[at];
  }
  // The parser refuses this option in an enum that has no aliases.
  if (word == "allow_alias") out.append(disguise_mark).push_back('N');
}

}  // namespace

std::string disguised_text(std::string_view text) {
  std::string out;
  // Each open bracket has an element, which is true if it begins an option's value.
  std::vector<bool> brackets;
  char previous = 0;
  while (!text.empty()) {
    const char first = text.front();
    std::size_t bytes = bytes_of_comment_or_string(text);
    if (bytes > 0) {
      out += text.substr(0, bytes);
    } else if (is_word_character(first)) {
      bytes = static_cast<std::size_t>(std::ranges::find_if_not(text, is_word_character) - text.begin());
      append_word(out, text.substr(0, bytes));
    } else {
      bytes = 1;
      if (first == '[') brackets.push_back(previous == '=');
      if (first == '[' && brackets.back()) out += '{';
      out += first;
      if (first == ']' && !brackets.empty()) {
        if (brackets.back()) out += '}';
        brackets.pop_back();
      }
    }
    if (!std::string_view(" \t\r\n/").contains(first)) previous = first;
    text.remove_prefix(bytes);
  }
  return out;
}

std::string disguised_member(std::string_view owner, std::string_view name) {
  return std::string(name).append(disguise_mark) + 'U' +
         hex_of(digest_of(name, digest_of(owner)), member_digits);
}

std::string undisguised(std::string_view text) {
  std::string plain;
  for (std::size_t at = text.find(disguise_mark); at != text.npos; at = text.find(disguise_mark)) {
    plain += text.substr(0, at);
    text.remove_prefix(at + disguise_mark.size());
    if (text.starts_with('H')) plain += '-';
    text.remove_prefix(std::min(text.size(), text.starts_with('U') ? 1 + member_digits : 1));
  }
  return plain.append(text);
}

}  // namespace bellwether::schema::protobuf
