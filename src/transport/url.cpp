#include "transport/url.hpp"

#include <algorithm>

#include "base/ascii.hpp"
#include "base/hex.hpp"

namespace bellwether::transport {

std::expected<Url, std::string> parse_url(std::string_view text) {
  Url url;
  url.uses_tls = text.starts_with("https://");
  if (!text.starts_with(url.scheme()))
    return std::unexpected<std::string>("does not begin with http:// or https://");
  if (std::ranges::any_of(text, [](unsigned char letter) { return letter <= ' ' || letter == 0x7f; }))
    return std::unexpected<std::string>("has a space or a control character; write it percent-encoded");
  text = text.substr(0, text.find('#')).substr(url.scheme().size());
  url.authority = text.substr(0, text.find_first_of("/?"));
  if (url.authority.find('@') != std::string::npos)
    return std::unexpected<std::string>("names a user; send the header Authorization instead");
  url.path = text.substr(url.authority.size());
  if (!url.path.starts_with('/')) url.path.insert(0, 1, '/');
  const bool has_port = !url.authority.ends_with(']') && url.authority.find(':') != std::string::npos;
  auto address = parse_address(url.authority + (has_port ? "" : url.uses_tls ? ":443" : ":80"));
  if (!address) return std::unexpected<std::string>("names no host, or a port outside 1 to 65535");
  url.address = *std::move(address);
  return url;
}

std::string percent_encoded(std::string_view text, std::string_view plain) {
  std::string encoded;
  for (const char letter : text) {
    const bool is_plain = ascii::is_alphanumeric(letter) || plain.find(letter) != std::string_view::npos;
    encoded += is_plain ? std::string(1, letter)
                        : '%' + hex_of(static_cast<unsigned char>(letter), 2, capital_hex_digits);
  }
  return encoded;
}

}  // namespace bellwether::transport
