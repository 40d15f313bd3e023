#include "api/dns/udp_port.hpp"

#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <utility>

#include "api/dns/limits.hpp"
#include "transport/close_on_exec.hpp"

namespace bellwether::dns {
namespace {

using asio::ip::udp;

// An append needs several turns of the event loop, and waits this long in each of them during a flood.
constexpr std::chrono::microseconds udp_turn{50};

// A client accepts a response only from the address that it has asked. On a wildcard socket the kernel may
// choose another one, so the response carries the query's packet information back (ip(7), IP_PKTINFO).
class Datagram {
 public:
  // Returns nullopt if no datagram waits.
  std::optional<std::string_view> receive(udp::socket& socket) {
    payload_ = {query_.data(), query_.size()};
    header_.msg_name = sender_.data();
    header_.msg_namelen = static_cast<socklen_t>(sender_.capacity());
    header_.msg_iov = &payload_;
    header_.msg_iovlen = 1;
    header_.msg_control = control_.data();
    header_.msg_controllen = control_.size();
    const ssize_t size = ::recvmsg(socket.native_handle(), &header_, MSG_DONTWAIT);
    if (size < 0) return std::nullopt;
    return std::string_view(query_.data(), static_cast<std::size_t>(size));
  }

  asio::ip::address sender() const { return sender_.address(); }

  // A response that the socket cannot take is dropped, and the client retries.
  void reply(udp::socket& socket, std::string& response) {
    if (cmsghdr* info = CMSG_FIRSTHDR(&header_)) {
      // The route to the client decides the interface.
      const std::size_t interface = info->cmsg_level == IPPROTO_IP ? offsetof(in_pktinfo, ipi_ifindex)
                                                                   : offsetof(in6_pktinfo, ipi6_ifindex);
      std::memset(CMSG_DATA(info) + interface, 0, sizeof(int));
    }
    payload_ = {response.data(), response.size()};
    static_cast<void>(::sendmsg(socket.native_handle(), &header_, MSG_DONTWAIT));
  }

 private:
  // The extra byte reveals a query that is too long.
  std::array<char, query_bytes_max + 1> query_{};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(in6_pktinfo))> control_{};
  udp::endpoint sender_;
  iovec payload_{};
  msghdr header_{};
};

asio::awaitable<void> answer_datagrams(std::shared_ptr<Server> server, udp::socket socket) {
  Datagram datagram;
  while (true) {
    const auto [error] = co_await socket.async_wait(udp::socket::wait_read, transport::as_result);
    if (error) co_return;
    const auto end = transport::Clock::now() + udp_turn;
    do {
      const auto query = datagram.receive(socket);
      if (!query) break;
      std::string response = co_await server->respond(*query, datagram.sender(), Transport::udp);
      if (!response.empty()) datagram.reply(socket, response);
    } while (transport::Clock::now() < end);
  }
}

}  // namespace

std::error_code serve_udp(std::shared_ptr<Server> server, const asio::any_io_executor& executor,
                          const udp::endpoint& endpoint) {
  udp::socket socket(executor);
  std::error_code error = transport::open_close_on_exec(socket, endpoint.protocol());
  if (error) return error;
  const int on = 1;
  const bool is_v4 = endpoint.address().is_v4();
  if (::setsockopt(socket.native_handle(), is_v4 ? IPPROTO_IP : IPPROTO_IPV6,
                   is_v4 ? IP_PKTINFO : IPV6_RECVPKTINFO, &on, sizeof on) != 0)
    return {errno, std::system_category()};
  socket.bind(endpoint, error);
  if (!error) transport::start_coroutine(executor, answer_datagrams(std::move(server), std::move(socket)));
  return error;
}

}  // namespace bellwether::dns
