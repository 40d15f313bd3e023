// api/dns/server.hpp: answers DNS queries for the services and nodes of this member's catalog.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/dns/answer.hpp"
#include "api/dns/host_cache.hpp"
#include "api/dns/limits.hpp"
#include "api/dns/message.hpp"
#include "api/dns/recent_clients.hpp"
#include "api/dns/responder.hpp"
#include "api/dns/udp_port.hpp"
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
  // The node will answer nobody once it runs without --allow-open.
  bool ends_when_secured = false;
};

class Server : public Responder, public transport::SessionMaker, public std::enable_shared_from_this<Server> {
 public:
  Server(service::Service& service, const asio::any_io_executor& executor, Settings settings);

  std::shared_ptr<transport::Session> make(transport::Stream stream, transport::Standing standing,
                                           std::shared_ptr<transport::MemoryBudget> memory) override;
  // Serves the port for as long as the executor runs.
  std::error_code open_udp(const asio::ip::address& address, std::uint16_t port, const OnBound& on_bound);

  bool serves(const asio::ip::address& client) const override;
  // A response may have to wait for a leader or a lookup.
  asio::awaitable<std::optional<std::string>> respond(Request request, bool may_wait) override;

  // Returns the lines for `status` about clients that are shut out, or will be.
  std::vector<std::string> notes() const;
  const std::map<Rcode, std::uint64_t>& response_counts() const { return response_counts_; }

 private:
  struct Answer {
    Rcode code = Rcode::refused;
    std::string message;
    bool is_bare_alias = false;
  };

  bool admit(const asio::ip::address& client);
  Answer answer_from_zone(const Query& query, Transport transport, ResponseHosts& hosts, Random& random);
  std::string counted(Answer answer);
  bool can_wait() const { return waiting_ < waiting_queries_max; }
  asio::awaitable<void> wait_while(std::function<bool()> condition);
  asio::awaitable<void> wait_for_leader();
  asio::awaitable<void> wait_for_zone_and_turn();

  service::Service& service_;
  const asio::any_io_executor executor_;
  const Settings settings_;
  const StepName name_{"DNS"};
  ZoneCache cache_;
  HostCache hosts_;
  Random random_;
  // A response by TCP may have 64 KiB, and many queries may stop waiting at once. Only one of these responses is
  // made between two looks at the sockets.
  transport::Turns turns_{1};
  std::size_t waiting_ = 0;
  RecentClients served_;
  RecentClients refused_;
  std::map<Rcode, std::uint64_t> response_counts_{
      {Rcode::noerror, 0}, {Rcode::nxdomain, 0}, {Rcode::refused, 0}};
};

}  // namespace bellwether::dns
