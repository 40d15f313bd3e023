#include "api/catalog/http_target.hpp"

#include <algorithm>

#include "base/ascii.hpp"

namespace bellwether::catalog {
namespace {

// A line break in a header would begin another one.
bool is_one_line(std::string_view text) {
  return std::ranges::none_of(text, [](char letter) { return static_cast<unsigned char>(letter) < ' '; });
}

bool is_word(std::string_view text) {
  constexpr std::string_view others = "!#$%&'*+-.^_`|~";  // RFC 9110, 5.6.2
  return !text.empty() && std::ranges::all_of(text, [&](char letter) {
    return ascii::is_alphanumeric(letter) || others.find(letter) != std::string_view::npos;
  });
}

bool has_header(const Check& check, std::string_view name) {
  return std::ranges::any_of(
      check.headers, [&](const auto& header) { return ascii::equals_ignoring_case(header.first, name); });
}

// Resolves a reference against the URL of the request (RFC 3986, section 5.2).
std::string resolved(transport::Url base, std::string reference) {
  if (reference.starts_with("//")) reference = base.scheme() + reference.substr(2);
  if (reference.find(':') < reference.find_first_of("/?#")) {
    const auto absolute = http_target_in(reference);
    if (!absolute || absolute->path.find("/.") == std::string::npos) return reference;
    base = *absolute;
    reference = base.path;
  }
  const std::size_t query = std::min(reference.find_first_of("?#"), reference.size());
  std::string path = base.path.substr(0, base.path.find('?'));
  if (query > 0) path.erase(reference.starts_with('/') ? 0 : path.rfind('/') + 1);
  for (std::size_t at = 0, end = 0; at < query; at = end + 1) {
    end = std::min(reference.find('/', at), query);
    const std::string_view segment = std::string_view(reference).substr(at, end - at);
    if (segment == ".." && path.size() > 1) path.erase(path.rfind('/', path.size() - 2) + 1);
    if (segment != "." && segment != "..") path.append(segment).append(end < query ? "/" : "");
  }
  return base.scheme() + base.authority + path + reference.substr(query);
}

}  // namespace

std::expected<transport::Url, std::string> http_target_in(std::string_view url) {
  // A scheme may be written in capitals (RFC 3986, section 3.1).
  const std::size_t colon = std::min(url.find(':'), url.size());
  return transport::parse_url(ascii::lower_case(url.substr(0, colon)).append(url.substr(colon)))
      .transform_error(
          [url](const std::string& why) { return "the URL " + std::string(url) + " of the check " + why; });
}

std::string why_not_possible(const Check& check) {
  if (check.kind == Check::Kind::tcp && !transport::parse_address(check.target))
    return "a TCP check needs HOST:PORT, and not \"" + check.target + "\"";
  if (check.kind == Check::Kind::grpc &&
      !transport::parse_address(check.target.substr(0, check.target.find('/'))))
    return "a gRPC check needs HOST:PORT or HOST:PORT/SERVICE, and not \"" + check.target + "\"";
  if (check.kind != Check::Kind::http) return {};
  if (const auto target = http_target_in(check.target); !target) return target.error();
  if (!is_word(check.method)) return "the check's Method \"" + check.method + "\" is not an HTTP method";
  for (const auto& [name, value] : check.headers) {
    if (!is_word(name) || !is_one_line(value)) return "the check's header \"" + name + "\" cannot be sent";
  }
  return {};
}

Check redirected(Check check, int status, std::string_view location) {
  const transport::Url from = *http_target_in(check.target);
  // Servers send blanks and UTF-8 unencoded, and other clients follow such a redirect.
  check.target = resolved(from, transport::percent_encoded(location, "-._~:/?#[]@!$&'()*+,;=%"));
  if (status != 307 && status != 308) {
    if (check.method != "HEAD") check.method = "GET";
    check.body.clear();
  }
  // Headers may have credentials, which neither another host nor an unencrypted connection should see.
  const auto to = http_target_in(check.target);
  if (!to || !ascii::equals_ignoring_case(to->address.host, from.address.host) ||
      (from.uses_tls && !to->uses_tls))
    check.headers.clear();
  return check;
}

std::string http_request_of(const Check& check) {
  const transport::Url target = *http_target_in(check.target);
  std::string request = check.method + " " + target.path + " HTTP/1.1\r\n";
  if (!has_header(check, "host")) request += "Host: " + target.authority + "\r\n";
  if (!has_header(check, "user-agent")) request += "User-Agent: Bellwether Health Check\r\n";
  if (!has_header(check, "accept")) request += "Accept: text/plain, text/*, */*\r\n";
  for (const auto& [name, value] : check.headers) {
    // The body alone decides how the request is framed.
    if (!ascii::equals_ignoring_case(name, "content-length") &&
        !ascii::equals_ignoring_case(name, "transfer-encoding"))
      request += name + ": " + value + "\r\n";
  }
  // Strict servers want a length with these methods, even for an empty body (RFC 9110, section 8.6).
  if (!check.body.empty() || check.method == "POST" || check.method == "PUT" || check.method == "PATCH")
    request += "Content-Length: " + std::to_string(check.body.size()) + "\r\n";
  return request + "Connection: close\r\n\r\n" + check.body;
}

}  // namespace bellwether::catalog
