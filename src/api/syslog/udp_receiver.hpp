// api/syslog/udp_receiver.hpp: stores each datagram of one socket as a record. UDP cannot slow its senders, so the
// records wait in a bounded queue. One append is in flight at a time, which keeps them in order.
// Errors:  each dropped datagram is counted, and each reason is logged once a minute.
// Threads: the I/O thread. The service outlives the event loop's run.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/ip/udp.hpp>
#include <asio/steady_timer.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/syslog/limits.hpp"
#include "api/syslog/records.hpp"
#include "api/syslog/unstored.hpp"
#include "service/service.hpp"
#include "transport/coroutine.hpp"
#include "transport/network.hpp"

namespace bellwether::syslog {

struct UdpSettings {
  // Without --syslog-udp the datagrams are only counted.
  bool stores = false;
  // A secured node takes datagrams only from these networks. An open node has nullopt.
  std::optional<std::vector<transport::Network>> senders = {};
  std::size_t queue_bytes_max = limits::udp_queue_bytes_max;
};

class UdpReceiver : public std::enable_shared_from_this<UdpReceiver> {
 public:
  UdpReceiver(asio::ip::udp::socket socket, service::Service& service, std::string topic,
              UdpSettings settings);

  void start();
  bool has_input();
  // Takes what the socket holds, and drops the datagrams that arrive later.
  void end_input();
  // Drops the queue and all later datagrams.
  Unstored abandon();

 private:
  // The states follow each other in this order.
  enum class Input { open, ending, ended };

  asio::awaitable<void> receive();
  // Returns false if no datagram waits.
  bool receive_one();
  void take(std::string_view record, const asio::ip::address& sender);
  // Returns false if more of the kernel's drops remain to be counted.
  bool count_kernel_drops();
  void store_next();
  void send();
  void on_response(const Packet& response);
  void count(ErrorCode reason, std::uint64_t datagrams);
  bool is_due(ErrorCode reason);

  asio::ip::udp::socket socket_;
  service::Service& service_;
  const std::string topic_;
  const UdpSettings settings_;
  const service::GrantPtr grant_;
  asio::steady_timer retry_timer_;
  std::string buffer_;
  Input input_ = Input::open;
  std::deque<Records> batches_;
  std::optional<AppendRequest> in_flight_;
  // The number includes the append in flight.
  std::size_t queued_bytes_ = 0;
  std::string last_error_;
  std::uint32_t counted_kernel_drops_ = 0;
  std::map<ErrorCode, transport::Clock::time_point> logged_at_;
};

}  // namespace bellwether::syslog
