// simulate/checks/timer_checks.hpp: judges timers by a plain replay of the decided log (docs/internals/timers.md). Each timer's
// value is unique, and begins with its time.
// Errors:  a broken invariant throws Violation.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "protocol/timer_topics.hpp"
#include "timers/scheduler.hpp"
#include "world/cluster.hpp"

namespace bellwether::simulation {

// Returns a committed read of at most so many batches, as a member with this decided state would make it.
timers::ReadResult read_committed(const History& history, const state::Partition& partition, Offset from,
                                  std::size_t batches_max);

// Returns the latest time that a majority of these voters' clocks has reached.
std::uint64_t majority_clock_ms(Cluster& cluster, const std::vector<NodeId>& voters);

// Checks that no job is appended before a majority's clocks have reached its time (TM4).
void check_not_early(Cluster& cluster, const Machine& leader, const Firing& firing);

// The constructor checks that each job shares its entry with a tombstone, whose id's previous committed record is the job's
// timer (TM5, TM6).
class TimerReplay {
 public:
  struct Pending {
    Offset offset = 0;
    std::uint64_t due_ms = 0;
    std::string value;
  };

  TimerReplay(const History& history, PartitionId timers);

  const std::map<std::string, Pending>& pending() const { return pending_; }
  std::size_t fired() const { return fired_; }
  // Takes a scheduler that has read the whole log. Its index may have more timers only if compaction has overtaken it (TM3).
  void check_index(const timers::Scheduler& scheduler, std::uint64_t seed,
                   const state::Partition& partition) const;

 private:
  void follow(const StoredBatch& batch, bool is_firing, std::multiset<std::string>& jobs);

  const History& history_;
  std::map<std::string, Pending> pending_;
  std::size_t fired_ = 0;
};

}  // namespace bellwether::simulation
