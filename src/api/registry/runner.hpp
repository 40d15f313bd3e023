// api/registry/runner.hpp: runs tasks. It reads the store, gives each step to a worker, writes the edits, and retries
// after a conflict (docs/internals/schema-registry.md, SR3 and SR13).
//
//   read --> wait for the job --> step --> wait for the turn to write --> write --> respond
//    ^              ^              |                   |                    |
//    |              +-- no edit ---+                   |                    |
//    +------------------------------ after a wait -----+-- conflict, more --+
//
// A call that has had `short_call_jobs_max` jobs waits until it is one of `long_calls_max`. Otherwise many long calls would take
// turns until all their clients have given up.
//
// Bounds:  one job and one write at a time, and `calls_bytes_max` for all calls. The job and the write own their
//          permits, so a call that is dropped at any point leaves neither of them taken.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "api/http/request.hpp"
#include "api/registry/rejection.hpp"
#include "api/registry/task.hpp"
#include "base/lifetime.hpp"
#include "service/service.hpp"

namespace bellwether::registry {

// Gets the body of the response.
using OnResult = std::function<void(Checked<std::string>)>;

class Runner {
 public:
  Runner(service::Service& service, asio::any_io_executor executor, std::chrono::milliseconds timeout);

  // The node must be a member. Destroying the handle drops the call, but a write in flight still gets its audit line.
  [[nodiscard]] Subscription start(Task task, bool may_be_stale, const http::Request& request, OnResult done);

 private:
  struct Shared;
  class Run;

  const std::shared_ptr<Shared> shared_;
};

}  // namespace bellwether::registry
