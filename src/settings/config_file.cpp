#include "settings/config_file.hpp"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <system_error>
#include <utility>

#include "base/file_text.hpp"
#include "base/utf8.hpp"
#include "settings/plain_text.hpp"

namespace bellwether::settings {
namespace {

constexpr std::size_t file_bytes_max = 1 << 20;  // a longer one is a device, or some other file

std::unexpected<Error> bad_file(const std::string& place, const std::string& why) {
  return failure(std::errc::invalid_argument, place + ": " + why);
}

Result<std::string> read_text(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  if (file) file.peek();  // a directory can be opened, but not read
  if (!file.is_open() || file.bad())
    return bad_file(path, "cannot be read: " + std::generic_category().message(errno));
  std::string bytes(file_bytes_max + 1, '\0');
  file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  bytes.resize(static_cast<std::size_t>(file.gcount()));
  if (bytes.size() > file_bytes_max)
    return bad_file(path, "is longer than 1 MiB, so it is not a configuration file");
  auto text = text_of_file(std::move(bytes));
  return text ? std::move(text) : bad_file(path, text.error().what);
}

// Lines end with LF, CR LF, or CR alone.
std::vector<std::string_view> lines_of(std::string_view text) {
  std::vector<std::string_view> lines;
  while (!text.empty()) {
    const auto end = std::min(text.find_first_of("\r\n"), text.size());
    lines.push_back(text.substr(0, end));
    text.remove_prefix(end);
    text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(1, text.size()));
  }
  return lines;
}

// A comment begins with a # at the front or behind a blank. Within quotes a # is a letter as any other.
std::string_view without_comment(std::string_view value) {
  const auto closing = value.starts_with('"') || value.starts_with('\'') ? value.find(value.front(), 1) : 0;
  for (auto at = value.find('#', closing == value.npos ? 0 : closing); at != value.npos;
       at = value.find('#', at + 1)) {
    if (at == 0 || value[at - 1] == ' ' || value[at - 1] == '\t') return value.substr(0, at);
  }
  return value;
}

Result<FileLine> parse_line(std::string_view line, const std::string& place) {
  if (line.starts_with('[')) {
    return bad_file(place, "'" + std::string(line) +
                               "' begins a section, which this file does not have: remove the line");
  }
  while (line.starts_with('-')) line.remove_prefix(1);  // copied from a command line
  const auto name_end = std::min(line.find_first_of("=: \t"), line.size());
  FileLine result{std::string(line.substr(0, name_end)), std::nullopt, place};
  std::string_view rest = trimmed(line.substr(name_end));
  if (result.name.empty()) return bad_file(place, "expected NAME = VALUE, found " + in_quotes(line));
  const bool has_sign = rest.starts_with('=') || rest.starts_with(':');
  if (has_sign) rest = trimmed(rest.substr(1));
  const std::string_view value = without_comment(rest);
  if (!is_utf8(value)) return bad_file(place, "the value is not in UTF-8: save the file in that encoding");
  if (has_sign || !trimmed(value).empty()) result.value = unquoted(value);
  return result;
}

}  // namespace

Result<std::vector<FileLine>> read_config_file(const std::string& path) {
  const auto whole = read_text(path);
  if (!whole) return std::unexpected(whole.error());
  if (whole->find('\0') != whole->npos)
    return bad_file(path, "is not text, since it contains zero bytes: save it as UTF-8");
  std::vector<FileLine> lines;
  int number = 0;
  for (const std::string_view raw : lines_of(*whole)) {
    const std::string place = path + " line " + std::to_string(++number);
    const std::string_view text = trimmed(raw);
    if (text.empty() || text.front() == '#' || text.front() == ';') continue;
    auto line = parse_line(text, place);
    if (!line) return std::unexpected(line.error());
    lines.push_back(*std::move(line));
  }
  return lines;
}

}  // namespace bellwether::settings
