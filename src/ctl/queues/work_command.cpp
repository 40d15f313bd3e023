// bellwetherctl work: runs a command for each job of a queue, by the calls of HTTP workers (docs/queue-reference.md).
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <csignal>
#include <list>
#include <nlohmann/json.hpp>

#include "base/join.hpp"
#include "base/random_name.hpp"
#include "client/offset_commits.hpp"
#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/queues/job_guard.hpp"
#include "ctl/queues/job_process.hpp"
#include "ctl/queues/worker_group.hpp"
#include "protocol/job_calls.hpp"
#include "settings/credentials.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::ctl {
namespace {

using WorkClock = std::chrono::steady_clock;

// A worker that stops lets its take finish, because a cancelled one may have locked jobs. So a take waits only briefly.
constexpr std::chrono::seconds take_waits{2};
constexpr std::chrono::seconds take_cancelled_after = take_waits + std::chrono::seconds(3);
constexpr std::chrono::seconds killed_after{5};
// This is EX_DATAERR of sysexits.h.
constexpr int rejecting_status = 65;

// The statuses are those of a shell.
int cannot_start(const Error& error) {
  not_done(error.what);
  return error.code == std::errc::no_such_file_or_directory ? 127 : 126;
}

class JobWorker {
 public:
  JobWorker(const Options& options, std::string program)
      : options_(options),
        program_(std::move(program)),
        topics_(options.job_topics),
        group_(options.log.reader.empty() ? topics_.front() : options.log.reader),
        path_(client::path_of_group(group_) + "/") {}

  int run() {
    if (const auto started = guard_.start(options_.parallel); !started) return not_done(started.error().what);
    transport::start_coroutine(io_.get_executor(), watch_signals());
    transport::start_coroutine(io_.get_executor(), take_jobs());
    io_.run();
    // The handlers go with this object, and one more Ctrl-C would then replace the status by that of the signal.
    sigset_t stopping;
    ::sigemptyset(&stopping);
    for (const int signal : {SIGINT, SIGTERM}) ::sigaddset(&stopping, signal);
    ::pthread_sigmask(SIG_BLOCK, &stopping, nullptr);
    return status_;
  }

 private:
  // A job runs until the cluster has its verdict.
  struct Run {
    WorkerJob job;
    transport::Wakeup changed;
    // The command leads this process group. The id is 0 once the group needs no more signals.
    pid_t process = 0;
    std::optional<int> status = {};
    bool has_lock = true;
    WorkClock::time_point renewed_at = WorkClock::now();
    // The command has reached its time limit, and what remains of it is killed at this time.
    std::optional<WorkClock::time_point> killed_at = {};
    // The command is over, and its verdict is a release.
    bool is_released = false;
  };
  using Runs = std::list<Run>;

  asio::awaitable<void> watch_signals() {
    for (;;) {
      const auto [error, signal] = co_await signals_.async_wait(transport::as_result);
      if (error) co_return;
      if (signal == SIGCHLD) {
        reap();
        continue;
      }
      if (signal == SIGINT && is_stopping_) interrupt();
      stop(0);
    }
  }

  void interrupt() {
    taking_.cancel();
    for (const Run& run : runs_) signal_group(run, SIGINT);
  }

  static bool signal_group(const Run& run, int signal) {
    return run.process != 0 && ::kill(-run.process, signal) == 0;
  }

  void end_command(Run& run) {
    if (run.process != 0) guard_.remove(std::exchange(run.process, 0));
    run.changed.notify();
  }

  // As the first process of a container, this program also gets the orphans of its commands.
  void reap() {
    int status = 0;
    for (pid_t id = 0; (id = ::waitpid(-1, &status, WNOHANG)) > 0;) {
      if (id == guard_.process()) {
        if (const auto started = guard_.start(options_.parallel); !started)
          stop(not_done(started.error().what));
        continue;
      }
      const auto run = std::ranges::find(runs_, id, &Run::process);
      if (run == runs_.end()) continue;
      run->status = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
      // A job may leave processes behind, unless it has reached its time limit.
      if (!run->killed_at) end_command(*run);
    }
  }

  void stop(int status) {
    if (status_ == 0) status_ = status;
    if (std::exchange(is_stopping_, true)) return;
    if (status == 0 && !runs_.empty())
      warn("stopping as soon as the running jobs are finished; another Ctrl-C interrupts them");
    preparing_.cancel();
    take_deadline_.emplace(io_.get_executor(), take_cancelled_after, [this] { taking_.cancel(); });
    job_ended_.notify();
  }

  const std::string& topic_of(const WorkerJob& job) const {
    return job.topic.empty() ? topics_.front() : job.topic;
  }

  // A member that has a full disk may be followed by one that serves the call.
  asio::awaitable<client::HttpClient::Outcome> post(const std::string& call, client::HttpTerms terms) {
    terms.is_unsupported = [usual =
                                terms_about_logs().is_unsupported](const client::MemberResponse& response) {
      return response.status != 200 && usual(response);
    };
    return http_->call({.method = "POST", .target = path_ + call}, std::move(terms));
  }

  asio::awaitable<void> take_jobs() {
    // The first calls have a timeout, and the first take does not wait, so that a wrong address or name shows at once.
    const CallMember call_member = [this](client::HttpCall call) {
      return http_->call(std::move(call),
                         {.until = WorkClock::now() + options_.timeout, .cancellation = preparing_});
    };
    const auto failure = co_await prepare_worker_group(call_member, group_, topics_);
    if (failure && !is_stopping_) start_jobs(std::unexpected(*failure));
    for (bool is_first = true; !is_stopping_; is_first = false) {
      const auto running = static_cast<std::uint32_t>(runs_.size());
      if (running >= options_.parallel) {
        co_await job_ended_.wait();
        continue;
      }
      const std::chrono::seconds wait = is_first ? std::chrono::seconds(0) : take_waits;
      client::HttpTerms terms{.held = wait, .cancellation = taking_};
      if (is_first) terms.until = WorkClock::now() + options_.timeout;
      const std::string call = join(topics_, ",") + "/take?limit=" +
                               std::to_string(std::min(options_.parallel - running, jobs_per_call_max)) +
                               "&wait=" + std::to_string(wait.count()) + "s";
      auto taking = post(call, std::move(terms));
      const client::HttpClient::Outcome response = co_await std::move(taking);
      if (!is_stopping_ || (response && response->status == 200)) start_jobs(response);
      if (is_first && !is_stopping_) co_await check_worker_group(call_member, group_, topics_);
    }
    while (!runs_.empty()) co_await job_ended_.wait();
    io_.stop();
  }

  void start_jobs(const client::HttpClient::Outcome& response) {
    if (!response) return stop(not_done(response.error().error.what));
    if (response->status != 200) {
      const Error error = json_about_logs(*response).error();
      const bool is_missing = response->status == 404;
      return stop(not_done(error.what + (is_missing ? "; bellwetherctl queue NAME creates a queue" : "")));
    }
    auto jobs = jobs_in(response->body);
    if (!jobs) return stop(not_done(client::words_of_foreign_answer(*response)));
    for (WorkerJob& job : *jobs) {
      if (adopt(job)) continue;
      runs_.push_back({std::move(job), transport::Wakeup(io_.get_executor())});
      transport::start_coroutine(io_.get_executor(), run_job(std::prev(runs_.end())));
    }
  }

  // A new leader, or an expired lock, may bring a job that is still running here. That run goes on with the new receipt.
  bool adopt(const WorkerJob& job) {
    const auto run = std::ranges::find_if(runs_, [&job](const Run& other) {
      // A later attempt of a released job is the retry that the release has asked for.
      return other.job.topic == job.topic && other.job.partition == job.partition &&
             other.job.offset == job.offset && other.job.time == job.time &&
             !(other.is_released && job.attempt > other.job.attempt);
    });
    if (run == runs_.end()) return false;
    run->job = job;
    run->has_lock = true;
    run->renewed_at = WorkClock::now();
    run->changed.notify();
    return true;
  }

  asio::awaitable<void> run_job(Runs::iterator run) {
    if (!is_stopping_ && runs_.size() <= options_.parallel) start_command(*run);
    co_await keep_lock(*run);
    co_await settle(*run);
    runs_.erase(run);
    job_ended_.notify();
  }

  void start_command(Run& run) {
    const auto id = start_job_process(program_, options_.program, run.job, topic_of(run.job));
    if (!id) return stop(cannot_start(id.error()));
    guard_.add(*id);
    run.process = *id;
  }

  // Has the command's process group ended at the time limit. This runs in timers, so that no slow renewal delays it.
  void watch_time(Run& run, std::optional<transport::Deadline>& timer, std::chrono::milliseconds pause) {
    timer.emplace(io_.get_executor(), pause, [this, &run, &timer] {
      constexpr std::chrono::milliseconds checked_every{20};
      if (run.process == 0) return;
      if (!run.killed_at) {
        run.killed_at = WorkClock::now() + killed_after;
        signal_group(run, SIGTERM);
        // A stopped process handles the signal only when it runs.
        signal_group(run, SIGCONT);
      }
      const bool is_overdue = WorkClock::now() >= *run.killed_at;
      const bool remains = signal_group(run, is_overdue ? SIGKILL : 0);
      if (run.status && (is_overdue || !remains)) return end_command(run);
      watch_time(run, timer, checked_every);
    });
  }

  // Returns when the command is over. A renewal is never cancelled, because one that arrived after the release
  // would lock the job again.
  asio::awaitable<void> keep_lock(Run& run) {
    std::optional<transport::Deadline> time_limit;
    if (options_.time_limit) watch_time(run, time_limit, *options_.time_limit);
    while (run.process != 0) {
      const std::chrono::milliseconds interval(run.job.lock_ms / 3);
      const auto left =
          std::chrono::ceil<std::chrono::milliseconds>(run.renewed_at + interval - WorkClock::now());
      if (!run.has_lock || left.count() > 0) {
        std::optional<transport::Deadline> due;
        if (run.has_lock) due.emplace(io_.get_executor(), left, [&run] { run.changed.notify(); });
        co_await run.changed.wait();
        continue;
      }
      run.renewed_at = WorkClock::now();
      const std::string receipt = run.job.receipt;
      auto renewing =
          post(topic_of(run.job) + "/renew?receipt=" + receipt, {.until = run.renewed_at + options_.timeout});
      const client::HttpClient::Outcome response = co_await std::move(renewing);
      if (!response || receipt != run.job.receipt) continue;
      const auto json = json_about_logs(*response);
      run.has_lock = json.has_value();
      if (run.has_lock) run.job.lock_ms = nlohmann::json::parse(*json).value("lock_ms", run.job.lock_ms);
      if (!run.has_lock)
        warn("the lock of " + name_of_job(run.job) + " cannot be renewed: " + json.error().what);
    }
  }

  // Returns the action and its parameters other than the receipt, and reports a failed attempt.
  std::pair<std::string, std::string> verdict_on(const Run& run) const {
    if (!run.status) return {"release", "&unstarted=true"};
    if (*run.status == 0 && !run.killed_at) return {"accept", ""};
    const bool rejects = *run.status == rejecting_status && !run.killed_at;
    const std::string cause = run.killed_at ? "time limit" : "status " + std::to_string(*run.status);
    warn("attempt " + std::to_string(run.job.attempt) + " of " + name_of_job(run.job) +
         (run.killed_at ? " has reached its " : " has ended with ") + cause +
         (rejects ? ", which rejects it" : ""));
    return {rejects ? "reject" : "release", "&reason=" + client::percent_encoded(cause + " on " + host_)};
  }

  // An accept applies even after its lock has ended, so it is retried for as long as the worker goes on.
  asio::awaitable<void> settle(Run& run) {
    const auto [action, parameters] = verdict_on(run);
    run.is_released = action == "release";
    for (;;) {
      const bool is_last = is_stopping_;
      const std::string receipt = run.job.receipt;
      std::string call = topic_of(run.job) + "/" + action;
      call.append("?receipt=").append(receipt).append(parameters);
      auto settling = post(call, {.until = WorkClock::now() + options_.timeout});
      const client::HttpClient::Outcome response = co_await std::move(settling);
      if (receipt != run.job.receipt) continue;
      if (response && response->status == 200) co_return;
      if (!response && !is_last && response.error().error.code == std::errc::timed_out) continue;
      warn("cannot " + action + " " + name_of_job(run.job) + ", so it may run again: " +
           (response ? json_about_logs(*response).error().what : response.error().error.what));
      co_return;
    }
  }

  const Options& options_;
  const std::string program_;
  const std::vector<std::string> topics_;
  const std::string group_;
  const std::string path_;
  const std::string host_ = settings::name_of_machine();
  JobGuard guard_;
  client::Members members_{options_.members};
  asio::io_context io_{1};
  asio::signal_set signals_{io_, SIGCHLD, SIGINT, SIGTERM};
  const std::shared_ptr<client::HttpClient> http_ =
      std::make_shared<client::HttpClient>(io_.get_executor(), members_, random_number(),
                                           [](const std::string& reason) { warn(reason + "; retrying"); });
  const client::Cancellation preparing_;
  const client::Cancellation taking_;
  std::optional<transport::Deadline> take_deadline_;
  transport::Wakeup job_ended_{io_.get_executor()};
  Runs runs_;
  bool is_stopping_ = false;
  int status_ = 0;
};

}  // namespace

int run_work(const Options& options) {
  const auto program = find_program(options.program.front());
  return program ? JobWorker(options, *program).run() : cannot_start(program.error());
}

}  // namespace bellwether::ctl
