// transport/socket_options.hpp: how every connection's socket is set up, and what the kernel knows about its way.
#pragma once

#include <asio/ip/tcp.hpp>
#include <chrono>
#include <cstdint>
#include <optional>

namespace bellwether::transport {

// No delay for small packets, and probes that find a machine that vanished without a word. Failures are
// ignored: the socket works without.
void set_stream_options(asio::ip::tcp::socket& socket);

// Besides: what stays unacknowledged by the other machine for 10 s breaks the connection. A lost packet is sent again
// sooner than usual, and the first few times without doubling the wait, since all appends stand behind it.
void set_link_options(asio::ip::tcp::socket& socket);

struct PathState {
  std::chrono::milliseconds round_trip{0};
  // The other machine acknowledges nothing, although it was asked again. A process that is stopped, slow or
  // silent on purpose does not cause this, since its kernel goes on acknowledging.
  bool is_stalled = false;
  // Packets are lost, and nothing moves until TCP's retransmission timer expires.
  bool is_stuck = false;
};
// Returns the default values if the socket is closed.
PathState path_state(asio::ip::tcp::socket& socket);

struct SendState {
  std::uint64_t acknowledged_bytes = 0;
  // Data is in flight, and more waits in the socket.
  bool has_backlog = false;
  // The socket has waited so long in all for a receiver that did not read.
  std::chrono::microseconds waited_for_receiver{0};
  // This is the shortest round trip of the last minutes.
  std::chrono::microseconds least_round_trip = std::chrono::microseconds::max();
};
// Returns the default values if the socket is closed.
SendState send_state(asio::ip::tcp::socket& socket);

// Returns true if the other end is on this machine, as the end of a tunnel is.
bool is_local(const asio::ip::tcp::socket& socket);

// The kernel applies the limit also to what the socket has already buffered. nullopt lifts it.
void limit_send_rate(asio::ip::tcp::socket& socket, std::optional<std::uint64_t> bytes_per_second);

}  // namespace bellwether::transport
