#include "transport/reach.hpp"

#include <asio/error.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/udp.hpp>
#include <cerrno>

#include "transport/close_on_exec.hpp"
#include "transport/network.hpp"

namespace bellwether::transport {
namespace {

bool is_link_local(const asio::ip::address& address) {
  if (address.is_v6()) return address.to_v6().is_link_local();
  const auto bytes = address.to_v4().to_bytes();
  return bytes[0] == 169 && bytes[1] == 254;  // RFC 3927
}

}  // namespace

Reach reach_named(std::string_view name) {
  if (name == "any") return Reach::any;
  if (name == "local") return Reach::local;
  return name == "none" ? Reach::none : Reach::own;
}

// Binds a socket to the address and sends nothing: the kernel refuses an address that is not this machine's. If the kernel
// allows every address (ip_nonlocal_bind), or knows no addresses of that kind, all of them count as this machine's.
bool is_of_this_machine(const asio::ip::address& address) {
  if (address.is_loopback() || address.is_unspecified()) return true;
  asio::io_context io;
  asio::ip::udp::socket socket(io);
  const asio::ip::udp::endpoint endpoint(address, 0);
  asio::error_code error = open_close_on_exec(socket, endpoint.protocol());
  if (!error) socket.bind(endpoint, error);
  // Asio's error category does not translate this value to std::errc.
  return error.value() != EADDRNOTAVAIL;
}

std::string why_out_of_reach(const asio::ip::address& address, Reach reach, const asio::ip::address& client) {
  const asio::ip::address target = plain(address);
  const asio::ip::address own = plain(client);
  if (reach == Reach::none) return "checks may connect to no host (--check-hosts none)";
  if (is_link_local(target))
    return target.to_string() + " is a link-local address, to which no check may connect";
  if (reach == Reach::any) return {};
  if (own.is_unspecified()) return "it is not known which host the check was registered from";
  if (target == own) return {};
  if (is_of_this_machine(own) && (reach == Reach::local || is_of_this_machine(target))) return {};
  return "the check may connect only to the host that it was registered from, " + own.to_string() +
         ", and not to " + target.to_string() +
         (reach == Reach::local ? " (--check-hosts local)" : " (--check-hosts own)");
}

}  // namespace bellwether::transport
