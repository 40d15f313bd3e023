// service/job_queues.hpp: the calls of HTTP workers (QU15). The Kafka front end has the share groups, so it implements this
// interface. Other front ends use Service::call_jobs(), which checks the permissions and finds the leader.
// Errors:  `retry` unless this node leads, `no_log`, `id_in_use` for a consumer group, `bad_packet` for a foreign receipt,
//          `version`, `busy` and `disk_full`.
// Threads: the I/O thread.
#pragma once

#include <functional>

#include "service/reply.hpp"

namespace bellwether::service {

class JobQueues {
 public:
  virtual ~JobQueues() = default;
  // Calls `done` once. No job is locked for a caller of which `is_gone` returns true.
  virtual void serve(JobsRequest request, std::function<bool()> is_gone, OnReply<JobsAnswer> done) = 0;
};

}  // namespace bellwether::service
