// api/dns/responder.hpp: what the UDP port and the TCP sessions hand their queries to. A member answers them from its
// catalog, and an agent forwards them.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/ip/address.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "api/dns/message.hpp"

namespace bellwether::dns {

struct Request {
  std::string_view message;
  asio::ip::address client;
  // The client has sent the query to this address.
  asio::ip::address destination;
  Transport transport = Transport::udp;
  // The query has come by HTTP, where a token decides and not the client's address.
  bool is_admitted = false;
};

class Responder {
 public:
  virtual ~Responder() = default;

  virtual bool serves(const asio::ip::address& client) const = 0;
  // Returns an empty string if the message deserves no response. Returns nullopt if the response has to wait, and
  // `may_wait` is false. The message outlives the call.
  virtual asio::awaitable<std::optional<std::string>> respond(Request request, bool may_wait) = 0;
};

}  // namespace bellwether::dns
