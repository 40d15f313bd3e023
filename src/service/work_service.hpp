// service/work_service.hpp: does small work at once, and large work on another thread, so that no client holds up the I/O thread
// (docs/internals/calm.md, CA1). This class by itself does everything at once, as tests need it.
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

// For whom work is done.
struct Requester {
  // Connections take turns (CA6). Null is for a connection that has one job at a time.
  const void* connection = nullptr;
  // If this returns true on the I/O thread, the job is dropped, and nobody is told its result (CA8).
  std::function<bool()> is_gone = {};
  // The span of the call at this member, if the client traces it. The leader's span of a command becomes its child.
  TraceParent trace = {};
};

class WorkService {
 public:
  virtual ~WorkService() = default;

  // Calls `work`, and then `done` with what that returned, at once or later. `work` may run on any thread, so it takes along as
  // values all that it needs. `done` runs on the I/O thread, where both functions are destroyed, too.
  template <typename Work, typename Done>
  void run(const Cost& cost, Work work, Done done, Requester requester = {}) {
    if (takes_at_once(cost)) return done(work());
    put_aside(std::move(work), std::move(done), std::move(requester));
  }

  // These are the two halves of run(). Work for which the first one returns true is counted against the allowance (CA2).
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
