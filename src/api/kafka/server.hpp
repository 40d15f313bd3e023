// api/kafka/server.hpp: creates the sessions of Kafka connections, and owns the API table.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <chrono>
#include <memory>
#include <vector>

#include "access/keyring.hpp"
#include "api/kafka/limits.hpp"
#include "service/service.hpp"
#include "transport/limits.hpp"
#include "transport/network.hpp"
#include "transport/session.hpp"

namespace bellwether::kafka {

class ApiTable;
class CoordinatorRuntime;
struct SharedState;

class Server : public transport::SessionMaker {
 public:
  struct Options {
    // The keyring is null if the cluster is not secured.
    std::shared_ptr<const access::Keyring> keyring;
    transport::ConnectionLimits limits = {};
    std::vector<transport::Network> inside = {};
    // This is Kafka's group.initial.rebalance.delay.ms.
    std::chrono::milliseconds initial_rebalance_delay{0};
    // This is Kafka's group.consumer.session.timeout.ms.
    std::chrono::milliseconds consumer_session_timeout{45'000};
    std::chrono::milliseconds reauthentication_timeout = limits::reauthentication_timeout;
  };

  Server(service::Service& service, const asio::any_io_executor& executor, const Options& options);
  ~Server() override;

  std::shared_ptr<transport::Session> make(transport::Stream stream, transport::Standing standing,
                                           std::shared_ptr<transport::MemoryBudget> memory) override;
  std::uint64_t now() const override;
  // Completes all long-polling requests at once.
  void stop() override;
  const ApiTable& apis() const;

 private:
  std::shared_ptr<SharedState> shared_;
  std::shared_ptr<CoordinatorRuntime> runtime_;
  std::shared_ptr<service::JobQueues> job_queues_;
  Subscription membership_;
  Subscription leadership_;
};

}  // namespace bellwether::kafka
