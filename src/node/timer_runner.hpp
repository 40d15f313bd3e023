// node/timer_runner.hpp: at the leader, does the reading and appending for the scheduler of each topic of timers
// (docs/internals/timers.md). Without such a topic it does nothing.
// Threads: the I/O thread. The schedulers work on a thread of their own, so that they delay no request.
#pragma once

#include <asio/io_context.hpp>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "node/engine/engine.hpp"
#include "service/topic_service.hpp"

namespace bellwether::node {

class TimerRunner {
 public:
  TimerRunner(asio::io_context& io, service::TopicService& topics, Engine& engine)
      : io_(io), topics_(topics), engine_(engine), thread_(io, 1) {}

  // The entry has entered this member's log, and need not be decided.
  void on_appended(const Entry& entry);
  void on_decided(const Entry& entry);
  void on_step();
  // Returns the topics whose timers this member has loaded as the leader.
  std::vector<service::TimerStatus> status() const;

 private:
  class TopicRun;

  void follow_topic(const state::Topic& topic);
  void stop(PartitionId partition);
  void count_pending(std::size_t before, std::size_t now);

  asio::io_context& io_;
  service::TopicService& topics_;
  Engine& engine_;
  // The runs belong to the leadership with this ballot.
  std::optional<Ballot> ballot_;
  std::map<PartitionId, std::shared_ptr<TopicRun>> runs_;
  std::size_t pending_ = 0;
  Workers thread_;
};

}  // namespace bellwether::node
