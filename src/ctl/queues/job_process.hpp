// ctl/queues/job_process.hpp: reads the jobs of `bellwetherctl work`, and starts the command for one of them.
// Source:  posix_spawn(3), memfd_create(2), execvp(3).
// Threads: one.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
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
  // A later topic of the same name has the same offsets, but other times.
  std::string time = {};
  std::optional<std::string> key = {};
  // The headers are the JSON list of `take`.
  std::optional<std::string> headers = {};
  // The name is empty unless the `take` has listed several topics.
  std::string topic = {};
};

// Returns the jobs in the response to a `take`, or nullopt if the text is no such response.
std::optional<std::vector<WorkerJob>> jobs_in(const std::string& lines);
std::string name_of_job(const WorkerJob& job);

// Returns the path of the program, which is looked up in PATH unless its name has a slash.
// Errors: `no_such_file_or_directory`, or `permission_denied` for a file that cannot be run.
Result<std::string> find_program(const std::string& name);

// The process has the job's value as its standard input, and no descriptor above the standard ones.
Result<pid_t> start_job_process(const std::string& path, std::vector<std::string> arguments,
                                const WorkerJob& job, const std::string& topic);

}  // namespace bellwether::ctl
