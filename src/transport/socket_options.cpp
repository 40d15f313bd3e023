#include "transport/socket_options.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <limits>

#include "transport/network.hpp"

namespace bellwether::transport {
namespace {

constexpr int probe_after_s = 30;
constexpr int probe_every_s = 10;
constexpr int probes_max = 3;
constexpr int link_unacknowledged_ms_max = 10'000;
// TCP_RTO_MIN_US came with Linux 6.15, so older headers lack its name, and older kernels go on waiting for 200 ms.
constexpr int tcp_rto_min_us = 45;
// This is more than the 40 ms for which Linux holds an acknowledgement back as a rule.
constexpr int link_repeats_after_us = 50'000;
// TCP waits ever longer between its tries. After this time a new connection is quicker than the next try.
constexpr std::chrono::milliseconds stalled_after{600};
constexpr std::chrono::milliseconds kernel_tick_max{10};
// The kernel sends probes in the place of data if it had no route, or if the other side has no room. A machine that lives
// may leave one or two of them unanswered (tcp_invalid_ratelimit).
constexpr int unanswered_probes_max = 2;

// This is Linux's tcp_info as of 4.10. The C library's ends earlier, and its header conflicts with <linux/tcp.h>.
struct LongTcpInfo {
  std::array<std::byte, 24> before_unacked;
  std::uint32_t unacked;
  std::array<std::byte, 92> before_bytes_acked;
  std::uint64_t bytes_acked;
  std::array<std::byte, 16> before_notsent_bytes;
  std::uint32_t notsent_bytes;
  std::uint32_t min_rtt;
  std::array<std::byte, 24> before_rwnd_limited;
  std::uint64_t rwnd_limited;
};
static_assert(offsetof(LongTcpInfo, unacked) == offsetof(tcp_info, tcpi_unacked) &&
              sizeof(LongTcpInfo) == 184);

void set(asio::ip::tcp::socket& socket, int level, int option, int value) {
  static_cast<void>(::setsockopt(socket.native_handle(), level, option, &value, sizeof value));
}

}  // namespace

void set_stream_options(asio::ip::tcp::socket& socket) {
  set(socket, IPPROTO_TCP, TCP_NODELAY, 1);
  set(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
  set(socket, IPPROTO_TCP, TCP_KEEPIDLE, probe_after_s);
  set(socket, IPPROTO_TCP, TCP_KEEPINTVL, probe_every_s);
  set(socket, IPPROTO_TCP, TCP_KEEPCNT, probes_max);
}

void set_link_options(asio::ip::tcp::socket& socket) {
  set_stream_options(socket);
  set(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, link_unacknowledged_ms_max);
  set(socket, IPPROTO_TCP, TCP_THIN_LINEAR_TIMEOUTS, 1);
  set(socket, IPPROTO_TCP, tcp_rto_min_us, link_repeats_after_us);
}

PathState path_state(asio::ip::tcp::socket& socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(socket.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return {};
  const std::chrono::milliseconds round_trip(info.tcpi_rtt / 1000);
  const std::chrono::milliseconds silence(info.tcpi_last_ack_recv);
  const bool repeats = info.tcpi_retransmits > 0 || info.tcpi_probes > unanswered_probes_max;
  // A full queue loses packets, too, but its acknowledgements keep coming within the round trip that it causes.
  const bool awaits_timer = info.tcpi_ca_state != TCP_CA_Open && info.tcpi_unacked > 0 &&
                            silence > 3 * round_trip + kernel_tick_max;
  return {.round_trip = round_trip,
          .is_stalled = repeats && silence >= stalled_after + 2 * round_trip,
          .is_stuck = info.tcpi_retransmits > 0 || awaits_timer};
}

SendState send_state(asio::ip::tcp::socket& socket) {
  LongTcpInfo info{};
  socklen_t size = sizeof info;
  if (::getsockopt(socket.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return {};
  return {.acknowledged_bytes = info.bytes_acked,
          .has_backlog = info.unacked > 0 && info.notsent_bytes > 0,
          .waited_for_receiver = std::chrono::microseconds(info.rwnd_limited),
          .least_round_trip = std::chrono::microseconds(info.min_rtt)};
}

bool is_local(const asio::ip::tcp::socket& socket) {
  std::error_code unknown;
  const asio::ip::address remote = socket.remote_endpoint(unknown).address();
  return plain(remote).is_loopback() || remote == socket.local_endpoint(unknown).address();
}

// A value with all bits set means no limit.
void limit_send_rate(asio::ip::tcp::socket& socket, std::optional<std::uint64_t> bytes_per_second) {
  constexpr std::uint64_t most = std::numeric_limits<int>::max();
  set(socket, SOL_SOCKET, SO_MAX_PACING_RATE,
      bytes_per_second ? static_cast<int>(std::min(*bytes_per_second, most)) : -1);
}

}  // namespace bellwether::transport
