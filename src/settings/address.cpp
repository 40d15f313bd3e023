#include "settings/address.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <string>

#include "settings/plain_text.hpp"

namespace bellwether::settings {
namespace {

constexpr const char* address_form = "write HOST:PORT, for example 127.0.0.1:8001";

std::unexpected<Error> no_address(std::string_view text, const std::string& why) {
  return failure(std::errc::invalid_argument, (text.empty() ? "(nothing)" : in_quotes(text)) + why);
}

bool is_ip(int family, std::string_view host) {
  std::array<unsigned char, sizeof(in6_addr)> bytes{};
  return ::inet_pton(family, std::string(host.substr(0, host.find('%'))).c_str(), bytes.data()) == 1;
}

bool is_of(std::string_view text, std::string_view characters) {
  return !text.empty() && text.find_first_not_of(characters) == text.npos;
}

constexpr std::string_view decimal_digits = "0123456789";

// "http://node1:8001/v1/status" is the member node1:8001: a node speaks HTTP on the same port. Whether TLS is spoken depends on
// the login, and not on the address.
Result<std::string_view> without_url(std::string_view text) {
  const auto colon = text.find("://");
  if (colon == text.npos) return text.substr(0, text.find('/'));
  const std::string scheme = lower_case(text.substr(0, colon));
  if (scheme != "http" && scheme != "https" && scheme != "tcp")
    return no_address(text, std::string(" is not a node's address; ") + address_form);
  const auto rest = text.substr(colon + 3);
  const auto place = rest.substr(0, rest.find_first_of("/?#"));
  const auto behind_host = place.substr(place.starts_with('[') ? std::min(place.find(']'), place.size()) : 0);
  if (behind_host.find(':') == behind_host.npos)
    return no_address(text,
                      " names no port, and that of HTTP is 80 or 443: write HOST:PORT or http://HOST:PORT");
  return place;
}

// IPv6 without brackets: is what stands behind the last colon a part of the address, or the port?
Result<std::string> with_brackets(std::string_view text, const std::string& usual_port_text) {
  const auto last_colon = text.rfind(':');
  const std::string_view front = text.substr(0, last_colon);
  const std::string_view back = text.substr(last_colon);
  const std::string as_host = "[" + std::string(text) + "]" + usual_port_text;
  const bool may_have_port = is_ip(AF_INET6, front) && is_of(back.substr(1), decimal_digits);
  if (!may_have_port) return as_host;
  const std::string with_port = "[" + std::string(front) + "]" + std::string(back);
  if (!is_ip(AF_INET6, text)) return with_port;
  return no_address(text, " can be read in two ways: write " + with_port + " or " + as_host);
}

// What transport::parse_address takes: with a port, and with brackets around IPv6.
Result<std::string> completed(std::string_view text, const Address& missing) {
  const std::string usual = missing.port == 0 ? "" : ":" + std::to_string(missing.port);
  if (text.starts_with('[')) return std::string(text) + (text.ends_with(']') ? usual : "");
  const auto colons = std::ranges::count(text, ':');
  if (colons >= 2) return with_brackets(text, usual);
  if (!missing.host.empty() && is_of(text, decimal_digits)) return missing.host + ":" + std::string(text);
  if (!missing.host.empty() && text.starts_with(':')) return missing.host + std::string(text);
  return std::string(text) + (colons == 0 ? usual : "");
}

// Nothing, or what is wrong with a host.
std::string problem_of(std::string_view host) {
  if (host.find(':') != host.npos)
    return is_ip(AF_INET6, host) ? "" : std::string(" is not an address; ") + address_form;
  if (is_of(host, "0123456789.") && !is_ip(AF_INET, host))
    return " has no IP address: that is four numbers from 0 to 255, without leading zeros";
  const bool is_name = is_of(host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_") &&
                       !host.starts_with('-');
  return is_name || is_wildcard(host) ? "" : " has no host name: that is letters, digits, dots and dashes";
}

Result<Address> read_bare(std::string_view text, const Address& missing) {
  const auto place = without_url(text);
  if (!place) return std::unexpected(place.error());
  if (place->empty()) return no_address(text, std::string(" is not an address; ") + address_form);
  const auto form = completed(*place, missing);
  if (!form) return std::unexpected(form.error());
  auto address = transport::parse_address(*form);
  if (!address) return std::unexpected(address.error());
  if (const std::string problem = problem_of(address->host); !problem.empty())
    return no_address(text, problem);
  return address;
}

}  // namespace

Result<Address> read_address(std::string_view text, const Address& missing) {
  const std::string_view bare = unquoted(text);
  if (bare.find_first_of(", \t") != bare.npos) return no_address(text, " is more than one address");
  return read_bare(bare, missing);
}

Result<std::vector<Address>> read_members(std::string_view text) {
  std::vector<Address> members;
  for (const std::string_view one : parts_of_list(text)) {
    auto member = read_bare(one, {"127.0.0.1", usual_port});
    if (!member) return std::unexpected(member.error());
    if (is_wildcard(member->host))
      member->host = member->host.find(':') == std::string::npos ? "127.0.0.1" : "::1";
    members.push_back(*std::move(member));
  }
  if (members.empty()) return no_address("", std::string(" is not an address; ") + address_form);
  return members;
}

bool is_wildcard(std::string_view host) {
  const bool is_zero = is_of(host, "0.") || is_of(host, "0:");
  return host == "*" || (is_zero && (is_ip(AF_INET, host) || is_ip(AF_INET6, host)));
}

bool is_loopback(std::string_view host) {
  return host.starts_with("127.") || host == "::1" || lower_case(host) == "localhost";
}

}  // namespace bellwether::settings
