// transport/acceptor.hpp: opens a listening socket, and says what to do if that fails.
// Threads: any.
#pragma once

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <cstdint>
#include <string>

#include "base/result.hpp"

namespace bellwether::transport {

// Looks the host name up, so it may block.
Result<asio::ip::tcp::acceptor> open_acceptor(asio::io_context& io, const std::string& host,
                                              std::uint16_t port);
std::error_code bind_and_listen(asio::ip::tcp::acceptor& acceptor, const asio::ip::tcp::endpoint& endpoint);

}  // namespace bellwether::transport
