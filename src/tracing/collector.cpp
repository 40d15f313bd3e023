#include "tracing/collector.hpp"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <utility>

#include "base/file_text.hpp"
#include "settings/address.hpp"
#include "settings/plain_text.hpp"

namespace bellwether::tracing {
namespace {

constexpr std::string_view traces_path = "/v1/traces";
constexpr std::size_t headers_file_bytes_max = 16 * 1024;

std::unexpected<Error> bad_collector(std::string why) {
  return failure(std::errc::invalid_argument, std::move(why));
}

bool is_visible(char letter) { return letter > ' ' && letter <= '~'; }

// RFC 9110, section 5.6.2, has the letters of a name.
bool is_header(std::string_view name, std::string_view value) {
  return !name.empty() && std::ranges::all_of(name, is_visible) &&
         name.find_first_of("\"(),/;<=>?@[\\]{}") == std::string_view::npos &&
         std::ranges::all_of(value, [](char letter) { return letter == ' ' || is_visible(letter); });
}

}  // namespace

Result<Collector> read_collector(std::string_view url) {
  url = settings::trimmed(url);
  if (!std::ranges::all_of(url, is_visible) || url.find_first_of("?#") != std::string_view::npos)
    return bad_collector("the URL has a space, a query or a non-ASCII character: give a host and a path");
  // A password may have a slash in it, so the sign is looked for behind the first slash, too.
  if (url.find('@') != std::string_view::npos)
    return bad_collector("the URL names a user: put the header Authorization into --traces-headers instead");
  auto parsed = transport::parse_url(url);
  if (!parsed) return bad_collector("the URL " + parsed.error() + ": write it like http://localhost:4318");
  if (!settings::read_address(to_string(parsed->address), {}))
    return bad_collector("the URL has no valid host: write it like http://localhost:4318");
  while (parsed->path.ends_with('/')) parsed->path.pop_back();
  if (!parsed->path.ends_with(traces_path)) parsed->path += traces_path;
  return Collector{*std::move(parsed)};
}

Result<std::string> read_headers(std::string_view text) {
  std::string headers;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = settings::trimmed(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.empty() || line.starts_with('#')) continue;
    const std::size_t colon = line.find(':');
    if (colon == std::string_view::npos || !is_header(line.substr(0, colon), line.substr(colon + 1)))
      return bad_collector("line " + std::to_string(number) + " is not a header: write NAME: VALUE");
    headers.append(line).append("\r\n");
  }
  return headers;
}

Result<std::string> read_headers_file(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string text(headers_file_bytes_max + 1, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (!file.is_open() || file.bad())
    return bad_collector("the file cannot be read: " + std::generic_category().message(errno));
  text.resize(static_cast<std::size_t>(file.gcount()));
  if (text.size() > headers_file_bytes_max)
    return bad_collector("the file has more than 16 KiB: name one with a few lines NAME: VALUE");
  const auto lines = text_of_file(std::move(text));
  return lines ? read_headers(*lines) : bad_collector("the file " + lines.error().what);
}

}  // namespace bellwether::tracing
