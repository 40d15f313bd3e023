// service/work_service.hpp: runs cheap work at once and expensive work on another thread, so that no client blocks the I/O thread
// (docs/internals/calm.md, CA1). This base class runs everything at once, which suits tests.
// Threads: the I/O thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "base/cost.hpp"
#include "base/trace_parent.hpp"

namespace bellwether::service {

// A requester is the client that waits for a job.
struct Requester {
  // Connections take turns (CA6). A connection that has one job at a time passes null.
  const void* connection = nullptr;
  // If this function returns true on the I/O thread, the job is dropped without a callback (CA8).
  std::function<bool()> is_gone = {};
  // This is the span of the request at this member, if the client traces it. The leader's span of a command becomes its child.
  TraceParent trace = {};
};

class WorkService {
 public:
  virtual ~WorkService() = default;

  // Calls `work`, and then `done` with its result, at once or later. `work` may run on any thread, so it
  // captures everything by value. `done` runs on the I/O thread, where both functions are destroyed, too.
  template <typename Work, typename Done>
  void run(const Cost& cost, Work work, Done done, Requester requester = {}) {
    if (takes_at_once(cost)) return done(work());
    put_aside(std::move(work), std::move(done), std::move(requester));
  }

  // These are the two halves of run(). Work that takes_at_once() accepts counts against the allowance (CA2).
  virtual bool takes_at_once(const Cost&) { return true; }
  template <typename Work, typename Done>
  void put_aside(Work work, Done done, Requester requester = {}) {
    add(std::make_unique<JobOf<Work, Done>>(std::move(work), std::move(done)), std::move(requester));
  }

 protected:
  class Job {
   public:
    virtual ~Job() = default;
    virtual void work() = 0;
    virtual void finish() = 0;
  };

  virtual void add(std::unique_ptr<Job> job, Requester) {
    job->work();
    job->finish();
  }

 private:
  template <typename Work, typename Done>
  class JobOf final : public Job {
   public:
    JobOf(Work work, Done done) : work_(std::move(work)), done_(std::move(done)) {}
    void work() override { result_.emplace(work_()); }
    void finish() override { done_(*std::move(result_)); }

   private:
    Work work_;
    Done done_;
    std::optional<std::invoke_result_t<Work&>> result_;
  };
};

}  // namespace bellwether::service
