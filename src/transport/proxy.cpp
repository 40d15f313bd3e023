#include "transport/proxy.hpp"

#include <algorithm>
#include <initializer_list>
#include <sstream>
#include <utility>

#include "base/ascii.hpp"
#include "base/base64.hpp"
#include "base/percent.hpp"
#include "transport/network.hpp"

namespace bellwether::transport {
namespace {

// Returns the name and the value of the first variable that is not blank.
std::pair<std::string, std::string> first_set(const Variables& variables,
                                              std::initializer_list<const char*> names) {
  constexpr const char* blanks = " \t\r\n";
  for (const char* name : names) {
    std::string value = variables(name) == nullptr ? "" : variables(name);
    value.erase(value.find_last_not_of(blanks) + 1);
    if (!value.empty()) return {name, value.substr(value.find_first_not_of(blanks))};
  }
  return {};
}

// An entry is a network, an address, or a domain with its subdomains. The last two may have a port.
bool entry_lists(std::string entry, const HostAndPort& server) {
  if (entry == "*") return true;
  const std::string port = ":" + std::to_string(server.port);
  if (entry.ends_with(port) && !Network::read(entry)) entry.resize(entry.size() - port.size());
  std::erase_if(entry, [](char c) { return c == '[' || c == ']'; });
  std::error_code is_name;
  const asio::ip::address address = asio::ip::make_address(server.host, is_name);
  if (!is_name)
    return Network::read(entry)
        .transform([&](const Network& one) { return one.has(address); })
        .value_or(false);
  const auto dotted = [](std::string name) {
    name.erase(0, name.find_first_not_of("*."));
    return "." + ascii::lower_case(name) + (name.ends_with('.') ? "" : ".");
  };
  return dotted(server.host).ends_with(dotted(entry));
}

bool is_exempt_from_proxy(const HostAndPort& server, const Variables& variables) {
  std::string list = "localhost 127.0.0.0/8 ::1 " + first_set(variables, {"no_proxy", "NO_PROXY"}).second;
  std::ranges::replace(list, ',', ' ');
  std::istringstream entries(list);
  for (std::string entry; entries >> entry;) {
    if (entry_lists(entry, server)) return true;
  }
  return false;
}

std::string decoded_user(std::string_view text) {
  const std::string decoded = percent_decoded(text);
  return decoded.find(':') == std::string::npos ? decoded + ':' : decoded;
}

}  // namespace

Result<std::optional<Proxy>> proxy_for(const Url& server, const Variables& variables) {
  auto [name, value] = server.uses_tls
                           ? first_set(variables, {"https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"})
                           : first_set(variables, {"http_proxy", "HTTP_PROXY", "all_proxy", "ALL_PROXY"});
  if (value.empty() || is_exempt_from_proxy(server.address, variables)) return std::nullopt;
  const std::string scheme = "http://";
  if (ascii::lower_case(value).starts_with(scheme)) value.erase(0, scheme.size());
  const std::size_t at = value.rfind('@');
  const auto url = parse_url(scheme + (at == std::string::npos ? value : value.substr(at + 1)));
  if (!url || value.find("://") != std::string::npos)
    return failure(std::errc::invalid_argument,
                   name + " must have the form http://[USER:PASSWORD@]HOST:PORT");
  Proxy proxy{url->address, {}, name};
  if (at != std::string::npos)
    proxy.authorization =
        "Proxy-Authorization: Basic " + to_base64(decoded_user(value.substr(0, at))) + "\r\n";
  return proxy;
}

}  // namespace bellwether::transport
