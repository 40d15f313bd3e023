#include "transport/network.hpp"

#include <algorithm>
#include <asio/ip/network_v4.hpp>
#include <asio/ip/network_v6.hpp>
#include <string>

#include "base/parse_integer.hpp"
#include "base/printable.hpp"

namespace bellwether::transport {
namespace {

constexpr unsigned short bits_of_v4 = 32;
constexpr unsigned short bits_of_v6 = 128;

}  // namespace

asio::ip::address plain(const asio::ip::address& address) {
  const bool is_mapped = address.is_v6() && address.to_v6().is_v4_mapped();
  return is_mapped ? asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6()) : address;
}

Result<Network> Network::read(std::string_view text) {
  const auto slash = std::min(text.find('/'), text.size());
  std::error_code error;
  const auto address = plain(asio::ip::make_address(std::string(text.substr(0, slash)), error));
  const unsigned short bits_max = address.is_v4() ? bits_of_v4 : bits_of_v6;
  const auto bits = slash < text.size() ? parse_integer<unsigned short>(text.substr(slash + 1)) : bits_max;
  if (error || !bits || *bits > bits_max)
    return failure(std::errc::invalid_argument,
                   "'" + printable(text) + "' is not a network: write 10.1.0.0/16, or a single address");
  return Network(address, *bits);
}

bool Network::has(const asio::ip::address& address) const {
  const auto other = plain(address);
  if (other.is_v4() != address_.is_v4()) return false;
  if (other.is_v4()) {
    return asio::ip::network_v4(other.to_v4(), bits_).canonical() ==
           asio::ip::network_v4(address_.to_v4(), bits_).canonical();
  }
  // A link-local address comes with the number of its link, which no network has.
  const asio::ip::address_v6 without_link(other.to_v6().to_bytes());
  return asio::ip::network_v6(without_link, bits_).canonical() ==
         asio::ip::network_v6(address_.to_v6(), bits_).canonical();
}

}  // namespace bellwether::transport
