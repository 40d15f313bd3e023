// transport/proxy.hpp: finds the HTTP proxy for a server in the usual environment variables (docs/internals/logins.md, LI16).
// Errors:  the message names the variable, and never repeats its value, which may have a password.
// Threads: no state.
#pragma once

#include <cstdlib>
#include <functional>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "transport/url.hpp"

namespace bellwether::transport {

struct Proxy {
  HostAndPort address;
  // This is the line Proxy-Authorization with its CRLF, or empty.
  std::string authorization;
  std::string variable;
};

using Variables = std::function<const char*(const char*)>;

// Returns nullopt if no variable names a proxy, if NO_PROXY lists the server, or if the server is on loopback.
Result<std::optional<Proxy>> proxy_for(const Url& server, const Variables& variables = ::getenv);

}  // namespace bellwether::transport
