// api/syslog/server.hpp: the syslog front end: makes the sessions, receives datagrams, and ends both when the node stops.
// Threads: the I/O thread.
#pragma once

#include <asio/ip/udp.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <system_error>

#include "api/syslog/limits.hpp"
#include "api/syslog/session.hpp"
#include "api/syslog/udp_receiver.hpp"
#include "service/service.hpp"
#include "transport/limits.hpp"
#include "transport/syslog_receiver.hpp"

namespace bellwether::syslog {

struct Settings {
  // All records go to the topic of that name, or to `messages` if the name is empty (LG12).
  std::string topic = {};
  UdpSettings udp = {};
  transport::ConnectionLimits connections = {};
  std::size_t in_hand_max = limits::in_hand_max;
  std::chrono::milliseconds senders_close_within = limits::senders_close_within;
  std::chrono::milliseconds drained_within = limits::drained_within;
};

class Server : public transport::SyslogReceiver {
 public:
  Server(service::Service& service, asio::any_io_executor executor, Settings settings);

  std::shared_ptr<transport::Session> make(transport::Stream stream, transport::Standing standing,
                                           std::shared_ptr<transport::MemoryBudget> memory) override;
  // Receives datagrams for as long as the executor runs. For `dns` see bind_udp().
  std::error_code open_udp(const asio::ip::udp::endpoint& endpoint, asio::ip::udp::socket* dns);

  void on_refused(const asio::ip::address& sender, ErrorCode reason, const std::string& why) override;
  void on_denied(const asio::ip::address& sender, const access::Grant& grant) override;
  bool has_input() override;
  asio::awaitable<void> drain() override;
  void stop() override;

 private:
  asio::awaitable<void> enter(Phase phase);
  asio::awaitable<void> wait_while(std::function<bool()> condition, transport::Clock::time_point until);

  service::Service& service_;
  const asio::any_io_executor executor_;
  const Settings settings_;
  const std::shared_ptr<Sessions> sessions_;
  std::shared_ptr<UdpReceiver> udp_;
};

}  // namespace bellwether::syslog
