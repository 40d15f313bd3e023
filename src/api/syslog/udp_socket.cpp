#include "api/syslog/udp_socket.hpp"

#include <linux/filter.h>
#include <linux/sock_diag.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstddef>

#include "transport/close_on_exec.hpp"

namespace bellwether::syslog {
namespace {

using asio::ip::udp;

template <typename Value>
std::error_code set_option(udp::socket& socket, int option, const Value& value) {
  if (::setsockopt(socket.native_handle(), SOL_SOCKET, option, &value, sizeof value) == 0) return {};
  return {errno, std::system_category()};
}

// This is begins_with_priority() as a program for the kernel. It returns the number of a socket, in the order in which
// the sockets were bound. A load beyond the datagram's end returns 0, too.
std::error_code sort_by_priority(udp::socket& socket) {
  constexpr std::uint16_t load = BPF_LD | BPF_B | BPF_ABS;
  constexpr std::uint16_t equals = BPF_JMP | BPF_JEQ | BPF_K;
  constexpr std::uint16_t at_least = BPF_JMP | BPF_JGE | BPF_K;
  constexpr std::uint16_t above = BPF_JMP | BPF_JGT | BPF_K;
  constexpr std::uint16_t result = BPF_RET | BPF_K;
  // A jump skips so many instructions if its condition holds, and so many if it does not.
  // clang-format off
  std::array<sock_filter, 17> program{{
      {load, 0, 0, 0}, {equals, 0, 14, '<'},
      {load, 0, 0, 1},                      {at_least, 0, 12, '0'}, {above, 11, 0, '9'},
      {load, 0, 0, 2}, {equals, 8, 0, '>'}, {at_least, 0, 8, '0'},  {above, 7, 0, '9'},
      {load, 0, 0, 3}, {equals, 4, 0, '>'}, {at_least, 0, 4, '0'},  {above, 3, 0, '9'},
      {load, 0, 0, 4}, {equals, 0, 1, '>'},
      {result, 0, 0, 1},
      {result, 0, 0, 0}}};
  // clang-format on
  return set_option(socket, SO_ATTACH_REUSEPORT_CBPF, sock_fprog{program.size(), program.data()});
}

}  // namespace

bool begins_with_priority(std::string_view datagram) {
  constexpr std::size_t digits_max = 3;
  const std::string_view start = datagram.substr(0, digits_max + 2);
  const std::size_t end = start.find_first_not_of("0123456789", 1);
  return start.starts_with('<') && end > 1 && end != std::string_view::npos && start[end] == '>';
}

// The DNS socket allows a second one only after its own bind, which therefore fails if another program has the port.
std::error_code bind_udp(udp::socket& socket, const udp::endpoint& endpoint, udp::socket* dns) {
  const int on = 1;
  std::error_code error = transport::open_close_on_exec(socket, endpoint.protocol());
  if (!error && dns != nullptr) error = set_option(*dns, SO_REUSEPORT, on);
  if (!error && dns != nullptr) error = set_option(socket, SO_REUSEPORT, on);
  if (!error) socket.bind(endpoint, error);
  if (!error && dns != nullptr) error = sort_by_priority(socket);
  if (!error) socket.non_blocking(true, error);
  // Without the program, the kernel would give this socket half of the queries.
  std::error_code ignored;
  if (error) socket.close(ignored);
  return error;
}

std::uint32_t kernel_drops(udp::socket& socket) {
  std::array<std::uint32_t, SK_MEMINFO_VARS> values{};
  socklen_t size = sizeof values;
  static_cast<void>(::getsockopt(socket.native_handle(), SOL_SOCKET, SO_MEMINFO, values.data(), &size));
  return values[SK_MEMINFO_DROPS];
}

}  // namespace bellwether::syslog
