// api/dns/udp_port.hpp: answers the queries at one UDP socket, one at a time. The kernel drops what a flood brings
// beyond the socket's buffer. A query that has to wait is set aside, so that it holds up no other.
// Threads: the I/O thread.
#pragma once

#include <asio/ip/udp.hpp>
#include <functional>
#include <memory>
#include <system_error>

#include "api/dns/responder.hpp"

namespace bellwether::dns {

// Gets the socket once it is bound, so that another protocol can share the port.
using OnBound = std::function<void(asio::ip::udp::socket& socket)>;

std::error_code serve_udp(std::shared_ptr<Responder> server, const asio::any_io_executor& executor,
                          const asio::ip::udp::endpoint& endpoint, const OnBound& on_bound = {});

}  // namespace bellwether::dns
