// transport/reset_on_close.hpp: ends a connection whose other side only writes, as a sender of syslog does.
#pragma once

#include <asio/ip/tcp.hpp>
#include <system_error>

namespace bellwether::transport {

// After an ordinary close the sender's next write still succeeds, and its record is lost. After a reset that write
// fails, so the sender can keep the record. A client that reads still sees an ordinary end first.
inline void reset_on_close(asio::ip::tcp::socket& socket) {
  std::error_code ignored;
  socket.shutdown(asio::ip::tcp::socket::shutdown_send, ignored);
  socket.set_option(asio::ip::tcp::socket::linger(true, 0), ignored);
}

}  // namespace bellwether::transport
