// api/kafka/server.hpp: makes the sessions of the connections that speak Kafka's protocol, and owns the table of their calls.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <chrono>
#include <memory>
#include <vector>

#include "access/keyring.hpp"
#include "service/service.hpp"
#include "transport/limits.hpp"
#include "transport/network.hpp"
#include "transport/session.hpp"

namespace bellwether::kafka {

class Calls;
class Coordination;
struct Shared;

class Server : public transport::SessionMaker {
 public:
  struct Options {
    // Null at an open node.
    std::shared_ptr<const access::Keyring> keyring;
    transport::ConnectionLimits limits = {};
    std::vector<transport::Network> inside = {};
    // This is Kafka's group.initial.rebalance.delay.ms.
    std::chrono::milliseconds initial_rebalance_delay{0};
  };

  Server(service::Service& service, const asio::any_io_executor& executor, const Options& options);
  ~Server() override;

  std::shared_ptr<transport::Session> make(transport::Stream stream, transport::Standing standing,
                                           std::shared_ptr<transport::MemoryBudget> memory) override;
  // Calls that wait of their own will are answered at once.
  void stop() override;
  const Calls& calls() const;

 private:
  std::shared_ptr<Shared> shared_;
  std::shared_ptr<Coordination> coordination_;
  std::shared_ptr<void> membership_;
  std::shared_ptr<void> leadership_;
};

}  // namespace bellwether::kafka
