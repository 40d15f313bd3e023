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
#include "transport/coroutine.hpp"

namespace bellwether::dns {
namespace {

using asio::ip::udp;

// An append needs several turns of the event loop, and waits this long in each of them during a flood.
constexpr std::chrono::microseconds udp_turn{50};

template <typename Address>
Address address_at(const unsigned char* data) {
  typename Address::bytes_type bytes{};
  std::memcpy(bytes.data(), data, bytes.size());
  return Address(bytes);
}

// A client accepts a response only from the address that it has asked. On a wildcard socket the kernel may
// choose another one, so the response carries the query's packet information back (ip(7), IP_PKTINFO).
class Datagram {
 public:
  // Returns false if no datagram waits.
  bool receive(udp::socket& socket) {
    iovec payload{query_.data(), query_.size()};
    msghdr header = header_for(payload, sender_.capacity(), control_.size());
    const ssize_t size = ::recvmsg(socket.native_handle(), &header, MSG_DONTWAIT);
    if (size < 0) return false;
    query_bytes_ = static_cast<std::size_t>(size);
    control_bytes_ = header.msg_controllen;
    if (cmsghdr* info = CMSG_FIRSTHDR(&header)) take_packet_info(*info);
    return true;
  }

  Request request() const { return {{query_.data(), query_bytes_}, sender_.address(), destination_}; }

  // A response that the socket cannot take is dropped, and the client retries.
  void reply(udp::socket& socket, std::string& response) {
    if (response.empty()) return;
    iovec payload{response.data(), response.size()};
    const msghdr header = header_for(payload, sender_.size(), control_bytes_);
    static_cast<void>(::sendmsg(socket.native_handle(), &header, MSG_DONTWAIT));
  }

 private:
  msghdr header_for(iovec& payload, std::size_t name_bytes, std::size_t control_bytes) {
    msghdr header{};
    header.msg_name = sender_.data();
    header.msg_namelen = static_cast<socklen_t>(name_bytes);
    header.msg_iov = &payload;
    header.msg_iovlen = 1;
    header.msg_control = control_.data();
    header.msg_controllen = control_bytes;
    return header;
  }

  // The interface is cleared, so that the route to the client decides it for the response.
  void take_packet_info(cmsghdr& info) {
    unsigned char* data = CMSG_DATA(&info);
    if (info.cmsg_level == IPPROTO_IP) {
      destination_ = address_at<asio::ip::address_v4>(data + offsetof(in_pktinfo, ipi_spec_dst));
      std::memset(data + offsetof(in_pktinfo, ipi_ifindex), 0, sizeof(int));
    } else {
      destination_ = address_at<asio::ip::address_v6>(data + offsetof(in6_pktinfo, ipi6_addr));
      std::memset(data + offsetof(in6_pktinfo, ipi6_ifindex), 0, sizeof(int));
    }
  }

  // The extra byte reveals a query that is too long.
  std::array<char, query_bytes_max + 1> query_{};
  std::size_t query_bytes_ = 0;
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(in6_pktinfo))> control_{};
  std::size_t control_bytes_ = 0;
  udp::endpoint sender_;
  asio::ip::address destination_;
};

asio::awaitable<void> answer_later(std::shared_ptr<Responder> server, std::shared_ptr<udp::socket> socket,
                                   Datagram datagram) {
  const Request request = datagram.request();
  auto response = co_await server->respond(request, true);
  if (response) datagram.reply(*socket, *response);
}

asio::awaitable<void> answer_datagrams(std::shared_ptr<Responder> server,
                                       std::shared_ptr<udp::socket> socket) {
  Datagram datagram;
  while (true) {
    const auto [error] = co_await socket->async_wait(udp::socket::wait_read, transport::as_result);
    if (error) co_return;
    const auto end = transport::Clock::now() + udp_turn;
    while (datagram.receive(*socket)) {
      const Request request = datagram.request();
      auto response = co_await server->respond(request, false);
      if (response) {
        datagram.reply(*socket, *response);
      } else {
        transport::start_coroutine(socket->get_executor(), answer_later(server, socket, datagram));
      }
      if (transport::Clock::now() >= end) break;
    }
  }
}

}  // namespace

std::error_code serve_udp(std::shared_ptr<Responder> server, const asio::any_io_executor& executor,
                          const udp::endpoint& endpoint, const OnBound& on_bound) {
  udp::socket socket(executor);
  std::error_code error = transport::open_close_on_exec(socket, endpoint.protocol());
  if (error) return error;
  const int on = 1;
  const bool is_v4 = endpoint.address().is_v4();
  if (::setsockopt(socket.native_handle(), is_v4 ? IPPROTO_IP : IPPROTO_IPV6,
                   is_v4 ? IP_PKTINFO : IPV6_RECVPKTINFO, &on, sizeof on) != 0)
    return {errno, std::system_category()};
  socket.bind(endpoint, error);
  if (!error && on_bound) on_bound(socket);
  if (!error)
    transport::start_coroutine(
        executor, answer_datagrams(std::move(server), std::make_shared<udp::socket>(std::move(socket))));
  return error;
}

}  // namespace bellwether::dns
