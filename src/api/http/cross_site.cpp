#include "api/http/cross_site.hpp"

#include <asio/ip/address.hpp>
#include <string>
#include <system_error>

namespace bellwether::http {
namespace {

// What browsers send over plain HTTP: "gzip, deflate", and "identity" for a part of a file. A page cannot change it.
bool accepts_codings_of_a_browser(const Request& request) {
  bool does = false;
  for_each_item(request.header("accept-encoding"), [&](std::string_view item) {
    const auto coding = trimmed(item.substr(0, item.find(';')));
    does = does || is_same_word(coding, "deflate") || is_same_word(coding, "identity");
  });
  return does;
}

// "http://host:port"; "null" has none, and is nobody's.
std::string_view authority_of(std::string_view origin) {
  constexpr std::string_view behind_scheme = "://";
  const auto at = origin.find(behind_scheme);
  return at == std::string_view::npos ? std::string_view() : origin.substr(at + behind_scheme.size());
}

// Browsers say it in Sec-Fetch-Site where they trust the way, TLS or this machine, and else in Origin alone.
bool is_from_elsewhere(const Request& request) {
  const auto site = request.header("sec-fetch-site");
  if (site == "same-origin" || site == "none") return false;  // none: typed, or a bookmark
  if (site == "cross-site") return true;
  if (!request.has("origin")) return !site.empty();
  const auto own = request.header("host");
  return own.empty() || !is_same_word(authority_of(request.header("origin")), own);
}

// Whoever follows a link sees the answer, not the page that has the link.
bool follows_a_link(const Request& request) {
  const bool is_read = request.method == Method::get || request.method == Method::head;
  return is_read && request.header("sec-fetch-mode") == "navigate";
}

// Of HOST, HOST:PORT or [IPV6]:PORT; one dot at its end means nothing.
std::string_view host_of(std::string_view authority) {
  if (authority.starts_with('[')) return authority.substr(1, authority.find(']') - 1);
  auto host = authority.substr(0, authority.find(':'));
  if (host.ends_with('.')) host.remove_suffix(1);
  return host;
}

bool is_address(std::string_view host) {
  std::error_code error;
  asio::ip::make_address(std::string(host), error);
  return !error;
}

bool is_this_machine(std::string_view host) {  // RFC 6761: no server is asked for these
  constexpr std::string_view name = "localhost", ending = ".localhost";
  const auto tail = host.size() < ending.size() ? host : host.substr(host.size() - ending.size());
  return is_same_word(host, name) || is_same_word(tail, ending);
}

}  // namespace

// A page cannot keep a browser from sending Accept-Language, nor make it send a Sec-Fetch-Mode of the page's choice. The
// fetch() of Node.js sends both and no Sec-Fetch-Site: that is a program. So is one that accepts any language, as the
// fetch() of Deno does. But a page may set Accept-Language to `*`, too, so that alone proves nothing.
bool is_of_a_browser(const Request& request) {
  if (request.has("origin") || request.has("sec-fetch-site")) return true;
  if (!request.has("accept-language") || request.has("sec-fetch-mode")) return false;
  return request.header("accept-language") != "*" || accepts_codings_of_a_browser(request);
}

std::optional<Refusal> refuse_from_elsewhere(const Request& request, const IsOwnName& is_own_name) {
  if (!is_of_a_browser(request)) return std::nullopt;
  const auto host = host_of(request.header("host"));
  if (!host.empty() && !is_address(host) && !is_this_machine(host) && !is_own_name(host)) {
    return refuse(403, ErrorCode::refused, "no member goes by the name " + std::string(host),
                  "in a browser, use an IP address, localhost or a name that a member advertises, or add "
                  "this name with --name");
  }
  if (request.method == Method::options || follows_a_link(request) || !is_from_elsewhere(request)) {
    return std::nullopt;
  }
  return refuse(403, ErrorCode::refused, "a web page of another origin has sent this request",
                "use the page at / of this member, or a program");
}

}  // namespace bellwether::http
