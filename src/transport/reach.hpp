// transport/reach.hpp: to which addresses this process connects on behalf of a client. A client could otherwise read through
// this process what is open to this machine alone.
// Threads: any.
#pragma once

#include <asio/ip/address.hpp>
#include <string>
#include <string_view>

namespace bellwether::transport {

enum class Reach {
  own,  // the client's own machine
  // A client on this machine could connect anywhere itself, so it gets `any`. Other clients get `own`.
  local,
  any,  // every address but link-local ones
  none,
};

Reach reach_named(std::string_view name);  // own, local, any, none

// Returns true for every loopback address, such as Debian's 127.0.1.1, and for the addresses of this machine's interfaces.
bool is_of_this_machine(const asio::ip::address& address);

// Returns why this process does not connect to `address` for the client at `client`, or an empty text if it does. An unspecified
// client is nobody. Link-local
// addresses are never reached: the machines of many clouds find their own secrets there.
std::string why_out_of_reach(const asio::ip::address& address, Reach reach, const asio::ip::address& client);

}  // namespace bellwether::transport
