#include "api/kafka/server.hpp"

#include <utility>

#include "api/kafka/api_table.hpp"
#include "api/kafka/awaited_offsets.hpp"
#include "api/kafka/fetch/scanned_times.hpp"
#include "api/kafka/groups/group_apis.hpp"
#include "api/kafka/handlers.hpp"
#include "api/kafka/session.hpp"
#include "api/kafka/share/share_apis.hpp"

namespace bellwether::kafka {

Server::Server(service::Service& service, const asio::any_io_executor& executor, const Options& options)
    : shared_(std::make_shared<SharedState>(service, options.limits)),
      runtime_(std::make_shared<CoordinatorRuntime>(service, executor, options.initial_rebalance_delay,
                                                    options.consumer_session_timeout)),
      job_queues_(make_job_queues(service, runtime_, executor)) {
  shared_->inside = options.inside;
  shared_->reauthentication_timeout = options.reauthentication_timeout;
  membership_ = service.when_member([this, &service, executor] {
    if (service.logs() != nullptr)
      leadership_ =
          service.logs()->watch_leadership([this, executor] { shared_->follow_leadership(executor); });
  });
  ApiTable& apis = shared_->apis;
  add_api_versions(apis);
  add_sasl_apis(apis, options.keyring);
  add_topic_apis(apis);
  add_reassignment_apis(apis);
  add_config_apis(apis);
  add_cluster_apis(apis);
  add_describe_quorum(apis);
  add_metadata(apis);
  add_produce(apis);
  const auto awaited_offsets = std::make_shared<AwaitedOffsets>();
  add_transaction_apis(apis, awaited_offsets);
  add_transaction_admin_apis(apis);
  add_fetch(apis, executor);
  const auto scanned_times = std::make_shared<ScannedTimes>();
  add_list_offsets(apis, scanned_times);
  add_group_apis(apis, runtime_);
  add_consumer_heartbeat(apis, runtime_);
  add_consumer_describe(apis, runtime_);
  add_offset_apis(apis, runtime_, awaited_offsets);
  add_group_admin_apis(apis, runtime_);
  add_share_heartbeat(apis, runtime_, scanned_times);
  add_share_fetch(apis, runtime_, executor);
  add_share_describe(apis, runtime_);
  add_share_resets(apis, runtime_);
  service.offer_group_members(runtime_);
  service.offer_job_queues(job_queues_);
  runtime_->start();
}

Server::~Server() {
  runtime_->stop();
  shared_->wakeups.clear();
}

std::shared_ptr<transport::Session> Server::make(transport::Stream stream, transport::Standing standing,
                                                 std::shared_ptr<transport::MemoryBudget> memory) {
  return std::make_shared<Session>(std::move(stream), std::move(standing), std::move(memory), shared_);
}

std::uint64_t Server::now() const { return shared_->decided(); }

const ApiTable& Server::apis() const { return shared_->apis; }

void Server::stop() {
  runtime_->stop();
  shared_->stop();
}

}  // namespace bellwether::kafka
