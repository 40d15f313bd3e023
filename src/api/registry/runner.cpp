#include "api/registry/runner.hpp"

#include <asio/post.hpp>
#include <optional>
#include <utility>

#include "api/http/response.hpp"
#include "api/registry/limits.hpp"
#include "api/registry/parsed_schemas.hpp"
#include "api/registry/responses.hpp"
#include "base/size_text.hpp"
#include "base/step_name.hpp"
#include "service/audit.hpp"
#include "service/store_service.hpp"
#include "transport/semaphore.hpp"

namespace bellwether::registry {

struct Runner::Shared {
  service::Service& service;
  asio::any_io_executor executor;
  std::chrono::milliseconds timeout;
  transport::Semaphore memory{calls_bytes_max};
  transport::Semaphore jobs{1};
  transport::Semaphore writes{1};
  transport::Semaphore long_calls{long_calls_max};
  ParsedSchemas schemas = {};
  Verdicts verdicts = {};
  GuidIndex guids = {};
};

class Runner::Run : public std::enable_shared_from_this<Run> {
 public:
  using Permit = transport::Semaphore::Permit;
  using Freshness = service::StoreService::Freshness;
  using Clock = std::chrono::steady_clock;

  // A job shares this part of a call, which therefore stays counted if the call is dropped meanwhile.
  struct Work {
    Task task;
    Permit memory;
  };

  Run(std::shared_ptr<Shared> shared, Work work, Freshness freshness, const http::Request& request,
      OnResult done)
      : shared_(std::move(shared)),
        store_(*shared_->service.store()),
        work_(std::make_shared<Work>(std::move(work))),
        freshness_(freshness),
        grant_(request.grant),
        client_(request.client),
        trace_(request.trace),
        done_(std::move(done)) {}

  void read() {
    auto on_read = [weak = weak_from_this()](auto copy) {
      const auto self = weak.lock();
      if (!self) return;
      if (!copy) return self->finish(reject_as(Code::unavailable, copy.error()));
      self->copy_ = *std::move(copy);
      self->await_job();
    };
    store_.ask(
        freshness_, service::own_work, access::Right::none, service::StoreService::glance,
        [](const state::Store& store) { return store; }, std::move(on_read));
  }

 private:
  // Returns a function that continues the call in a later handler. So a released permit starts nothing by itself, which
  // matters when the node's shutdown destroys the jobs.
  std::function<void()> later(void (Run::*next)()) {
    return [executor = shared_->executor, weak = weak_from_this(), name = name_, next] {
      asio::post(executor, name.bind([weak, next] {
        if (const auto self = weak.lock()) (self.get()->*next)();
      }));
    };
  }

  bool is_late(Clock::time_point since) const { return Clock::now() - since > shared_->timeout; }

  void give_up(const std::string& why) {
    const auto ms = static_cast<std::uint64_t>(shared_->timeout.count());
    finish(
        reject(Code::unavailable, why + " for " + duration_in_words(ms) + "; try again", ErrorCode::retry));
  }

  void await_job() {
    waits_since_ = Clock::now();
    job_turn_ = shared_->jobs.acquire(1, later(&Run::on_job_turn));
    if (job_turn_) start_job();
  }

  // A late call fails without work, so an overlong queue drains at once and no call needs a timer.
  void on_job_turn() {
    is_late(waits_since_) ? give_up("other calls have kept the registry busy") : start_job();
  }

  void start_job() {
    // The copy keeps replaced values in memory (CA9).
    if (store_.is_too_old(copy_)) {
      return finish(reject(Code::unavailable, "the store has changed too much during the call; try again",
                           ErrorCode::retry));
    }
    auto job = [work = work_, shared = shared_, copy = copy_, is_latest = freshness_ == Freshness::latest] {
      const View view(copy);
      return work->task(Job{view, shared->schemas, shared->verdicts, shared->guids, is_latest});
    };
    auto on_done = [weak = weak_from_this(), turn = std::move(job_turn_)](Checked<Step> step) mutable {
      turn.reset();
      if (const auto self = weak.lock()) self->on_step(std::move(step));
    };
    shared_->service.workers().put_aside(std::move(job), std::move(on_done));
  }

  void on_step(Checked<Step> step) {
    if (!step) return finish(std::unexpected(std::move(step.error())));
    if (step->needs_latest) {
      freshness_ = Freshness::latest;
      return read();
    }
    if (step->edit.is_empty()) return step->response ? finish(*std::move(step->response)) : go_on();
    long_turn_.reset();
    copy_ = {};
    if (!write_turn_)
      write_turn_ = std::make_shared<Permit>(shared_->writes.acquire(1, later(&Run::on_write_turn)));
    if (*write_turn_) return write(*std::move(step));
    waits_since_ = Clock::now();
  }

  // All writes wait for a call that has the turn to write, so that call must not wait for others.
  void go_on() {
    if (++jobs_ >= short_call_jobs_max && !long_turn_ && !write_turn_) {
      long_turn_ = shared_->long_calls.acquire(1, later(&Run::read));
      if (!long_turn_) {
        copy_ = {};
        return;
      }
    }
    later (&Run::await_job)();
  }

  // The write that was in flight has outdated the edit, so the task decides again.
  void on_write_turn() {
    is_late(waits_since_) ? give_up("other changes have kept the registry busy") : read();
  }

  void write(Step step) {
    response_ = std::move(step.response);
    on_written_ = std::move(step.on_written);
    auto on_outcome = [weak = weak_from_this(), shared = shared_, turn = write_turn_, grant = grant_,
                       client = client_, what = std::move(step.audit)](const auto& outcome) mutable {
      if (const std::string done = service::audit_of(what, outcome); !done.empty())
        shared->service.audit(service::audit_line(grant.get(), client, "registry", done));
      turn.reset();
      if (const auto self = weak.lock()) self->after_write(outcome);
    };
    store_.run(step.edit.transaction(), service::own_work, std::move(on_outcome), {.trace = trace_});
  }

  // A write with an unknown outcome is not retried. If it is applied late, its guard still holds or makes it fail.
  void after_write(const std::expected<Outcome, ErrorAnswer>& outcome) {
    if (!outcome)
      return finish(reject_as(code_of_status(http::status_of(outcome.error().code)), outcome.error()));
    if (outcome->verdict != Outcome::Verdict::done) {
      response_.reset();
      if (!first_conflict_) first_conflict_ = Clock::now();
      if (is_late(*first_conflict_)) return give_up("changes at other members have conflicted with this one");
      return later(&Run::read)();
    }
    if (on_written_) on_written_();
    if (response_) return finish(*std::move(response_));
    first_conflict_.reset();
    write_turn_.reset();
    later (&Run::read)();
  }

  void finish(Checked<std::string> result) {
    job_turn_.reset();
    long_turn_.reset();
    write_turn_.reset();
    work_.reset();
    copy_ = {};
    done_(std::move(result));
  }

  const std::shared_ptr<Shared> shared_;
  service::StoreService& store_;
  std::shared_ptr<Work> work_;
  Freshness freshness_;
  const service::GrantPtr grant_;
  const std::string client_;
  const TraceParent trace_;
  const OnResult done_;
  const StepName name_ = StepName::current();

  state::Store copy_;
  Permit job_turn_;
  Permit long_turn_;
  // This counts the jobs that have ended without a response or an edit.
  std::size_t jobs_ = 0;
  // A write in flight shares this permit.
  std::shared_ptr<Permit> write_turn_;
  Clock::time_point waits_since_;
  std::optional<Clock::time_point> first_conflict_;
  // These two belong to the step whose write is in flight.
  std::optional<std::string> response_;
  std::function<void()> on_written_;
};

Runner::Runner(service::Service& service, asio::any_io_executor executor, std::chrono::milliseconds timeout)
    : shared_(std::make_shared<Shared>(Shared{service, std::move(executor), timeout})) {}

Subscription Runner::start(Task task, bool may_be_stale, const http::Request& request, OnResult done) {
  Run::Work work{std::move(task),
                 shared_->memory.try_acquire(call_overhead_bytes + 2 * request.body().size())};
  if (!work.memory) {
    done(reject(Code::busy, "too many calls wait for the registry; try again", ErrorCode::busy));
    return nullptr;
  }
  const auto freshness = may_be_stale ? Run::Freshness::stale : Run::Freshness::latest;
  auto run = std::make_shared<Run>(shared_, std::move(work), freshness, request, std::move(done));
  run->read();
  return run;
}

}  // namespace bellwether::registry
