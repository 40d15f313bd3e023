// api/dns/udp_port.hpp: answers the queries at one UDP socket, one at a time. The kernel drops what a flood brings
// beyond the socket's buffer. A query that has to wait is set aside, so that it holds up no other.
// Threads: the I/O thread.
#pragma once

#include <asio/ip/udp.hpp>
#include <memory>
#include <system_error>

#include "api/dns/responder.hpp"

namespace bellwether::dns {

std::error_code serve_udp(std::shared_ptr<Responder> server, const asio::any_io_executor& executor,
                          const asio::ip::udp::endpoint& endpoint);

}  // namespace bellwether::dns
