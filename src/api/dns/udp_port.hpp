// api/dns/udp_port.hpp: answers the queries at one UDP socket, one at a time. The socket's buffer is the only
// queue, so the kernel drops what a flood brings beyond it.
// Threads: the I/O thread.
#pragma once

#include <asio/ip/udp.hpp>
#include <memory>
#include <system_error>

#include "api/dns/server.hpp"

namespace bellwether::dns {

std::error_code serve_udp(std::shared_ptr<Server> server, const asio::any_io_executor& executor,
                          const asio::ip::udp::endpoint& endpoint);

}  // namespace bellwether::dns
