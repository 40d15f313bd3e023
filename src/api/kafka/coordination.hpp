// api/kafka/coordination.hpp: runs a Coordinator for as long as this member leads. It gives the coordinator its time, takes its agreements
// to the store, and does its work in turns of a millisecond (KA7).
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

#include "api/kafka/coordinator.hpp"
#include "base/step_name.hpp"
#include "service/service.hpp"
#include "state/readers.hpp"

namespace bellwether::kafka {

class Coordination : public std::enable_shared_from_this<Coordination> {
 public:
  // The coordinator is null if this member is none. Neither argument may be kept.
  using Use = std::function<void(Coordinator*, const state::Readers&)>;

  Coordination(service::Service& service, const asio::any_io_executor& executor,
               std::chrono::milliseconds initial_rebalance_delay);

  void start();
  // Answers everybody who waits with NOT_COORDINATOR.
  void stop();

  // A new leader calls `use` when it knows the latest store. It makes its clients wait for that, because Sarama gives up at
  // COORDINATOR_LOAD_IN_PROGRESS.
  void with(Use use);
  // Calls `use` in a later turn, for a call that does its work piece by piece.
  void later(Use use);

 private:
  using Clock = std::chrono::steady_clock;

  std::int32_t own_epoch() const;
  state::Readers readers() const;
  void follow_leadership();
  void load();
  void begin_to_coordinate(std::uint32_t epoch);
  void take_up_groups();
  void resign();
  void tick_soon();
  void tick();
  void go_on(Clock::time_point began);
  void go_on_soon();
  bool work();
  void store(const Coordinator::Write& write);

  service::Service& service_;
  const std::chrono::milliseconds initial_rebalance_delay_;
  const StepName step_{"Kafka/groups"};
  asio::steady_timer timer_;
  std::shared_ptr<void> membership_;
  std::shared_ptr<void> leadership_;

  std::shared_ptr<Coordinator> coordinator_;
  // These have resigned, and have not answered everybody yet.
  std::deque<std::shared_ptr<Coordinator>> resigned_;
  std::deque<Use> waiting_;
  // One epoch may have several coordinators here, one after the other, and their member ids have to stay in order.
  std::uint64_t member_ids_made_ = 0;
  // The coordinator's clock was moved on at this time.
  Clock::time_point advanced_;
  // The node's log has told of this trouble, and no agreement was stored since.
  std::string trouble_;

  bool is_loading_ = false;
  bool is_working_ = false;
  bool goes_on_soon_ = false;
  bool is_stopped_ = false;
};

}  // namespace bellwether::kafka
