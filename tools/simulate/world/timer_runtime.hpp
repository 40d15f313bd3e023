// simulate/world/timer_runtime.hpp: plays node/timer_runner.cpp and the compaction of one topic of timers, at every member that
// believes that it leads. Time passes between all steps, and the limits are tiny, so that every race happens.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "timers/scheduler.hpp"
#include "world/cluster.hpp"

namespace bellwether::simulation {

class TimerRuntime {
 public:
  TimerRuntime(Cluster& cluster, std::string topic, std::uint64_t seed);
  TimerRuntime(const TimerRuntime&) = delete;
  TimerRuntime& operator=(const TimerRuntime&) = delete;

  void stop() { is_stopped_ = true; }
  // Has the leader run a whole pass over the topic, which spares nothing.
  void compact();

 private:
  struct Run {
    NodeId node;
    Ballot ballot;
    PartitionId partition;
    timers::SchedulerOptions options;
    timers::Scheduler scheduler;
    // Each step has a new number, by which a request to fire knows that it has come too late.
    std::uint64_t step = 0;
  };
  using RunPtr = std::shared_ptr<Run>;

  void on_output(const Machine& machine, const replication::Output& output);
  void begin_run(const Machine& machine);
  // Calls `action` a little later, unless the leadership has ended by then.
  void later(const RunPtr& run, double units_min, void (TimerRuntime::*action)(const RunPtr&));
  bool is_current(const RunPtr& run);
  void look(const RunPtr& run);
  void work(const RunPtr& run);
  void ask_to_fire(const RunPtr& run);
  void ask_to_copy(NodeId leader, std::vector<PassEntry> entries);

  Cluster& cluster_;
  const std::string topic_;
  Random random_;
  std::map<NodeId, RunPtr> runs_;
  bool is_stopped_ = false;
};

}  // namespace bellwether::simulation
