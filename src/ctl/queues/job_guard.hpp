// ctl/queues/job_guard.hpp: ends the process groups of the running commands when `bellwetherctl work` dies, so that no job
// runs on beside its retry. A child process waits for the end of a pipe, and then kills the groups that are listed in
// shared memory. Unlike the guard of `lock`, it leaves alone what a finished job has started, and ignores lost locks.
// Threads: one.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <span>

#include "base/result.hpp"

namespace bellwether::ctl {

class JobGuard {
 public:
  JobGuard() = default;
  ~JobGuard();
  JobGuard(const JobGuard&) = delete;
  JobGuard& operator=(const JobGuard&) = delete;

  // Starts the guard's process for this many groups at once. A later call replaces a process that has died.
  Result<void> start(std::size_t groups_max);
  pid_t process() const { return process_; }

  void add(pid_t group);
  void remove(pid_t group);

 private:
  // A free entry is 0.
  std::span<pid_t> groups_;
  pid_t process_ = 0;
  int pipe_ = -1;
};

}  // namespace bellwether::ctl
