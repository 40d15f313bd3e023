#include "api/kafka/server.hpp"

#include <utility>

#include "api/kafka/admin_calls.hpp"
#include "api/kafka/calls.hpp"
#include "api/kafka/group_calls.hpp"
#include "api/kafka/log_calls.hpp"
#include "api/kafka/sasl_calls.hpp"
#include "api/kafka/session.hpp"
#include "service/log_service.hpp"

namespace bellwether::kafka {

Server::Server(service::Service& service, const asio::any_io_executor& executor, const Options& options)
    : shared_(std::make_shared<Shared>(service, executor, options.limits)),
      coordination_(std::make_shared<Coordination>(service, executor, options.initial_rebalance_delay)) {
  shared_->inside = options.inside;
  membership_ = service.when_member([this, &service] {
    if (service.logs() != nullptr)
      leadership_ = service.logs()->watch_leadership([this] { shared_->follow_leadership(); });
  });
  Calls& calls = shared_->calls;
  add_api_versions(calls);
  add_sasl_calls(calls, options.keyring);
  add_topic_calls(calls, executor);
  add_config_calls(calls, executor);
  add_cluster_calls(calls, executor);
  add_metadata(calls, executor);
  add_produce(calls, executor);
  add_fetch(calls, executor);
  add_list_offsets(calls, executor);
  add_group_calls(calls, coordination_, executor);
  add_offset_calls(calls, coordination_);
  add_group_tool_calls(calls, coordination_);
  coordination_->start();
}

Server::~Server() { coordination_->stop(); }

std::shared_ptr<transport::Session> Server::make(transport::Stream stream, transport::Standing standing,
                                                 std::shared_ptr<transport::MemoryBudget> memory) {
  return std::make_shared<Session>(std::move(stream), std::move(standing), std::move(memory), shared_);
}

const Calls& Server::calls() const { return shared_->calls; }

void Server::stop() {
  coordination_->stop();
  shared_->stop();
}

}  // namespace bellwether::kafka
