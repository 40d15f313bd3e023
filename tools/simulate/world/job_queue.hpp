// simulate/world/job_queue.hpp: what the storage code does in the background, without a thread: jobs wait until somebody
// has them done.
#pragma once

#include <chrono>
#include <deque>
#include <utility>

#include "storage/files/background.hpp"
#include "storage/segment_pool.hpp"

namespace bellwether::simulation {

class JobQueue final : public storage::Background {
 public:
  void add(Job job) override { jobs_.push_back(std::move(job)); }
  void add_after(std::chrono::milliseconds delay, Job job) override {
    const bool is_of_pool =
        delay == storage::SegmentPool::busy_interval || delay == storage::SegmentPool::demand_interval;
    (keeps_log_busy_ && is_of_pool ? much_later_ : later_).push_back(std::move(job));
  }
  void hurry() override { do_all(); }

  bool do_one() {  // false: there is none
    if (jobs_.empty()) return false;
    const Job job = std::move(jobs_.front());
    jobs_.pop_front();
    job();
    return true;
  }
  void do_all() {
    while (do_one()) {
    }
  }
  void pass_time() {  // what was to come later is due
    for (Job& job : std::exchange(later_, {})) jobs_.push_back(std::move(job));
    if (++passes_ % passes_per_busy_period == 0) later_.swap(much_later_);
  }
  // Stretches the intervals by which a log counts as busy, so that the log reuses its files.
  void keep_log_busy() { keeps_log_busy_ = true; }
  void drop_all() {
    jobs_.clear();
    later_.clear();
    much_later_.clear();
  }

 private:
  static constexpr int passes_per_busy_period = 2048;

  std::deque<Job> jobs_;
  std::deque<Job> later_;
  std::deque<Job> much_later_;
  int passes_ = 0;
  bool keeps_log_busy_ = false;
};

}  // namespace bellwether::simulation
