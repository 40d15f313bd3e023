// transport/url.hpp: parses the URLs at which a node calls other servers (RFC 3986).
#pragma once

#include "transport/address.hpp"

namespace bellwether::transport {

struct Url {
  bool uses_tls = false;
  HostAndPort address;
  // The host, and the port if the URL has one, for the header Host.
  std::string authority;
  // The path begins with a slash, and includes the query.
  std::string path;

  std::string scheme() const { return uses_tls ? "https://" : "http://"; }
  std::string text() const { return scheme() + authority + path; }
};

// The error continues a sentence that begins with "the URL". It does not repeat the URL, which may have a password.
std::expected<Url, std::string> parse_url(std::string_view text);

// Encodes all bytes but ASCII letters, digits and those in `plain`. The default suits a path.
std::string percent_encoded(std::string_view text, std::string_view plain = "-_.~/");

}  // namespace bellwether::transport
