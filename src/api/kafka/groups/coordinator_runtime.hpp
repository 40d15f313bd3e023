// api/kafka/groups/coordinator_runtime.hpp: runs a Coordinator while this node is the leader. It advances the
// coordinator's clock, stores its group metadata, and does its work in turns of 1 ms (KA7).
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "api/kafka/groups/coordinator.hpp"
#include "api/kafka/share/http_callers.hpp"
#include "api/kafka/share/queue_watch.hpp"
#include "base/step_name.hpp"
#include "service/group_members.hpp"
#include "service/service.hpp"
#include "state/consumer_groups.hpp"

namespace bellwether::kafka {

class CoordinatorRuntime : public service::GroupMembers,
                           public std::enable_shared_from_this<CoordinatorRuntime> {
 public:
  // The coordinator is null if this node is not the coordinator. A task must not keep either argument.
  using Task = std::function<void(Coordinator*, const state::ConsumerGroups&)>;

  CoordinatorRuntime(service::Service& service, const asio::any_io_executor& executor,
                     std::chrono::milliseconds initial_rebalance_delay,
                     std::chrono::milliseconds consumer_session_timeout);

  void start();
  // Fails all pending requests with NOT_COORDINATOR.
  void stop();

  // A new leader delays the task until it has read the latest store. Clients are made to wait, because Sarama
  // gives up at COORDINATOR_LOAD_IN_PROGRESS.
  void run(Task task);
  // Runs the task in a later turn. This is for requests that do their work in small steps.
  void post(Task task);

  Decode members_of(const state::ConsumerGroup& group) const override;
  state::TopicsView::AssignedTopics assigned_topics() const override;
  std::optional<std::map<PartitionId, state::LockCount>> locked_records(
      std::string_view group) const override;
  std::map<std::string, std::uint64_t> expiring_locks() const override;
  std::map<std::string, state::JobOutcomes> job_outcomes() const override;
  state::QueueAgesPtr queue_ages() const override { return queue_watch_.ages(); }
  service::HttpWorkersByGroup http_workers() const override;
  std::optional<std::vector<service::UnfinishedJob>> unfinished_jobs(std::string_view group) const override;
  HttpCallers& http_callers() { return http_callers_; }
  TopicTablePtr topics() const;
  state::ConsumerGroups group_store() const;

 private:
  using Clock = std::chrono::steady_clock;

  std::int32_t own_epoch() const;
  void follow_leadership();
  void load();
  void start_coordinator(std::uint32_t epoch);
  void load_groups();
  void resign();
  void schedule_tick();
  void tick();
  void run_turn(Clock::time_point start_time);
  void schedule_turn();
  bool work();
  void store(const Coordinator::Write& write);
  void assign(const Coordinator::AssignorJob& job);

  service::Service& service_;
  const std::chrono::milliseconds initial_rebalance_delay_;
  const std::chrono::milliseconds consumer_session_timeout_;
  // The table is made anew when it is needed after the topics have changed.
  mutable TopicTablePtr topics_;
  const StepName step_{"Kafka/groups"};
  asio::steady_timer timer_;
  QueueWatch queue_watch_{service_, timer_.get_executor()};
  Subscription membership_;
  Subscription leadership_;

  std::shared_ptr<Coordinator> coordinator_;
  // These coordinators have resigned, but have not failed all pending requests yet.
  std::deque<std::shared_ptr<Coordinator>> resigned_;
  std::deque<Task> tasks_;
  // The calls are noted even before the cluster supports groups, so they do not belong to a coordinator.
  HttpCallers http_callers_;
  // One epoch may see several coordinators in a row on this node, and their member ids must stay ordered.
  std::uint64_t member_id_serial_ = 0;
  Clock::time_point advanced_at_;
  // The store failure that was logged last. A successful write clears it.
  std::string last_warning_;

  bool is_loading_ = false;
  bool is_working_ = false;
  bool is_turn_scheduled_ = false;
  bool is_stopped_ = false;
};

}  // namespace bellwether::kafka
