// ctl/queues/job_process.hpp: starts the command of `bellwetherctl work` for one job.
// Source:  posix_spawn(3), memfd_create(2), execvp(3).
// Threads: one.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.hpp"

namespace bellwether::ctl {

struct WorkerJob {
  std::uint64_t partition = 0;
  std::uint64_t offset = 0;
  std::uint64_t attempt = 0;
  std::uint64_t lock_ms = 0;
  std::string receipt;
  std::string value;
};

// Returns the path of the program, which is looked up in PATH unless its name has a slash.
// Errors: `no_such_file_or_directory`, or `permission_denied` for a file that cannot be run.
Result<std::string> find_program(const std::string& name);

// The process has the job's value as its standard input, and no descriptor above the standard ones.
Result<pid_t> start_job_process(const std::string& path, std::vector<std::string> arguments,
                                const WorkerJob& job);

}  // namespace bellwether::ctl
