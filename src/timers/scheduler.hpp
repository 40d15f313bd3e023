// timers/scheduler.hpp: decides which timers of one topic fire, for one leadership (docs/internals/timers.md, TM3 to TM7).
// The caller does all I/O, reports each batch that the leader appends to the topic, and follows the plans:
//
//   work:  make the plan's reads,  prepare() with their results,  work() on another thread
//   fire:  append what fire() returns in the same step,  and later call on_fired()
//   wait:  until the plan's time, a change of the partition, or on_fired()
//
// The leader knows the partition in three ways. A timer may fire only while the middle range is empty:
//
//   first                  position           known_from                    end of the leader's log
//     |    in the index       |     unknown       |   unread, but its ids are known   |
//
// Threads: work() and the destructor may take seconds. Only on_appended() and status() may be called while work() runs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/cost.hpp"
#include "protocol/limits.hpp"
#include "timers/due_timers.hpp"

namespace bellwether::timers {

struct SchedulerOptions {
  std::uint64_t seed = 0;
  // One entry has at most so many timers. It ends with the timer that reaches the size.
  std::size_t entry_timers_max = 1'000;
  std::size_t entry_bytes = limits::mib;
  std::size_t reads_at_once_max = 16;
  // fire() itself looks at new batches up to this cost, which takes less than a millisecond.
  Cost checked_at_once{.records = 2'000, .bytes = 256 * limits::kib};
  // Beyond these limits unread batches are forgotten, and nothing fires until the index has read them.
  std::size_t appended_bytes_max = 32 * limits::mib;
  std::size_t unread_ids_max = 250'000;
};

class Scheduler {
 public:
  struct View {
    // The caller can read the offsets [first, stable), and those before `end` are decided.
    Offset first = 0;
    Offset stable = 0;
    Offset end = 0;
    // A majority's clocks have reached this time (TM4).
    std::uint64_t now_ms = 0;
    // This is false while the leader would refuse jobs (TM7).
    bool may_fire = true;
  };
  struct Plan {
    enum class Action : std::uint8_t { work, fire, wait };

    Action action = Action::wait;
    std::vector<Read> reads = {};
    std::optional<std::uint64_t> until_ms = {};
  };
  struct Status {
    // The index has reached the last stable offset once. Until then it may have timers that have long fired.
    bool is_loaded = false;
    std::size_t pending = 0;
    std::optional<std::uint64_t> earliest_ms = {};
    // So many records were invalid, and the last of them is at this offset.
    std::uint64_t invalid = 0;
    Offset last_invalid = 0;
  };

  // The partition has the offsets before `end` in the leader's whole log, including its open entry.
  Scheduler(PartitionId partition, Offset end, const SchedulerOptions& options);

  void on_appended(StoredBatch batch);
  Plan plan(const View& view);
  // Takes the results of the last plan's reads. A read that has failed is left out.
  void prepare(std::vector<ReadResult> results);
  void work();
  // Takes the topics as of the leader's last entry. Returns nullopt if nothing is left to fire, or if the batches that
  // were appended since the last work() need another one. has_due_timers() is true in the second case.
  std::optional<Firing> fire(const state::Topics& tail, std::uint64_t time_ms);
  void on_fired(bool is_decided);

  bool has_due_timers() const { return due_.has_value(); }
  // Returns the state as of the last plan.
  const Status& status() const { return status_; }
  const TimerIndex& index() const { return index_; }
  Offset position() const { return position_; }

 private:
  void forget_appended(Offset end);
  void index_batch(const StoredBatch& batch);
  void note_invalid(Offset offset, std::uint64_t count);
  void remember_ids(const StoredBatch& batch);
  void forget_read_ids();
  void erase_unless_replaced(const std::vector<Timer>& timers);
  void select();

  const PartitionId partition_;
  const SchedulerOptions options_;

  // work() never touches these members. The batches have the offsets before `appended_end_`.
  std::vector<StoredBatch> appended_;
  std::size_t appended_bytes_ = 0;
  Offset appended_end_;
  Offset known_from_;
  bool is_in_flight_ = false;
  bool must_hash_ = false;
  std::vector<Timer> in_flight_;
  std::vector<Timer> fired_;
  Status status_;

  // prepare() hands these to work().
  struct Input {
    View view;
    Offset known_from = 0;
    std::vector<ReadResult> results;
    std::vector<StoredBatch> appended;
    std::vector<Timer> fired;
  } input_;

  TimerIndex index_;
  Offset position_ = 0;
  // The map has the end of the last unread batch with each id, and the queue has its items in the order of the log.
  // Half of the hash is enough, since a collision only delays a timer until the batch is read.
  std::unordered_map<std::uint64_t, Offset> unread_ends_;
  std::deque<std::pair<std::uint64_t, Offset>> unread_ids_;
  Offset forgotten_end_ = 0;
  std::optional<DueTimers> due_;
  // The first timer that is not held back is due at this time.
  std::optional<std::uint64_t> next_ms_;
  // Their quotient is the number of offsets in the batch of an average record.
  double squared_batch_offsets_ = 1;
  double batch_offsets_ = 1;
  std::uint64_t invalid_ = 0;
  Offset last_invalid_ = 0;
};

}  // namespace bellwether::timers
