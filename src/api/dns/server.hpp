// api/dns/server.hpp: answers DNS queries for the services and nodes of this member's catalog.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <memory>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "api/dns/message.hpp"
#include "api/dns/zone_cache.hpp"
#include "base/step_name.hpp"
#include "transport/network.hpp"
#include "transport/session.hpp"
#include "transport/turns.hpp"

namespace bellwether::dns {

struct Settings {
  std::string domain;
  std::chrono::seconds ttl;
  std::vector<transport::Network> clients;
};

class Server : public transport::SessionMaker, public std::enable_shared_from_this<Server> {
 public:
  Server(service::Service& service, const asio::any_io_executor& executor, Settings settings);

  std::shared_ptr<transport::Session> make(transport::Stream stream, transport::Standing standing,
                                           std::shared_ptr<transport::MemoryBudget> memory) override;
  // Serves the port for as long as the executor runs.
  std::error_code open_udp(const asio::ip::address& address, std::uint16_t port);

  bool serves(const asio::ip::address& client) const;
  // Returns an empty string if the message deserves no response. The message outlives the call.
  asio::awaitable<std::string> respond(std::string_view message, asio::ip::address client,
                                       Transport transport);

 private:
  const asio::any_io_executor executor_;
  const Settings settings_;
  const StepName name_{"DNS"};
  ZoneCache cache_;
  std::mt19937 random_;
  // A response by TCP may have 64 KiB, so only one is made between two looks at the sockets.
  transport::Turns tcp_turns_{1};
};

}  // namespace bellwether::dns
