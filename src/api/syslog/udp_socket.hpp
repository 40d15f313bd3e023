// api/syslog/udp_socket.hpp: opens the socket that receives syslog's datagrams. DNS uses the same port, so the kernel
// sorts the datagrams into two sockets. A flood of either kind then fills only its own buffer.
// Source:  socket(7), SO_ATTACH_REUSEPORT_CBPF; RFC 5426.
#pragma once

#include <asio/ip/udp.hpp>
#include <cstdint>
#include <string_view>
#include <system_error>

namespace bellwether::syslog {

// Returns true if the datagram begins with `<`, one to three digits and `>`. No DNS query begins so, because the third
// byte would give it the opcode 6 or 7.
bool begins_with_priority(std::string_view datagram);

// Binds `socket` to the endpoint. If `dns` is not null, that socket is bound there already, and keeps all datagrams
// that do not begin with a priority.
std::error_code bind_udp(asio::ip::udp::socket& socket, const asio::ip::udp::endpoint& endpoint,
                         asio::ip::udp::socket* dns);

// Returns how many datagrams the kernel has dropped at this socket. The number wraps around.
std::uint32_t kernel_drops(asio::ip::udp::socket& socket);

}  // namespace bellwether::syslog
