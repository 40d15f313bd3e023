// storage/files/job_thread.hpp: a thread that does one job after the other, in order. The log has two: the housekeeper for what it
// needs done in the background, and the reader (storage/reading/entry_reader.hpp).
// Threads: add() and add_after() from any; stop() and stop_now() from one.
#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <thread>

#include "storage/files/background.hpp"

namespace bellwether::storage {

class JobThread final : public Background {
 public:
  JobThread() : thread_([this] { run(); }) {}
  ~JobThread() override { stop(); }
  JobThread(const JobThread&) = delete;
  JobThread& operator=(const JobThread&) = delete;

  void add(Job job) override;
  void add_after(std::chrono::milliseconds delay, Job job) override;
  void stop();      // after the jobs that wait; those that are added later, or not due yet, are dropped
  void stop_now();  // after the job that runs; all others are dropped

 private:
  using Clock = std::chrono::steady_clock;

  void run();
  void wait_for_a_job(std::unique_lock<std::mutex>& lock);

  std::mutex mutex_;  // guards the following
  std::condition_variable changed_;
  std::deque<Job> jobs_;
  std::multimap<Clock::time_point, Job> later_;
  bool stopping_ = false;

  std::thread thread_;  // last: it starts when everything else is there
};

}  // namespace bellwether::storage
