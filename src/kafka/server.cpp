#include "kafka/server.hpp"

#include <utility>

#include "kafka/calls.hpp"
#include "kafka/session.hpp"

namespace bellwether::kafka {

Server::Server(node::Service& service, [[maybe_unused]] const asio::any_io_executor& executor,
               const Options& options)
    : shared_(std::make_shared<Shared>(service, options.limits)) {
  Calls& calls = shared_->calls;
  add_api_versions(calls);
}

Server::~Server() = default;

std::shared_ptr<transport::Session> Server::make(transport::Stream stream, transport::Standing standing,
                                                 std::shared_ptr<transport::MemoryBudget> memory) {
  return std::make_shared<Session>(std::move(stream), std::move(standing), std::move(memory), shared_);
}

void Server::stop() { shared_->stop(); }

}  // namespace bellwether::kafka
