// bellwetherctl work: runs a command for each job of a queue, by the calls of HTTP workers (docs/queue-reference.md).
#include <sys/wait.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <csignal>
#include <map>
#include <nlohmann/json.hpp>
#include <sstream>

#include "base/base64.hpp"
#include "base/random_name.hpp"
#include "client/offset_commits.hpp"
#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/queues/job_process.hpp"
#include "protocol/job_calls.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::ctl {
namespace {

using WorkClock = std::chrono::steady_clock;

constexpr std::chrono::seconds take_waits{20};
// This is EX_DATAERR of sysexits.h.
constexpr int rejecting_status = 65;

// The statuses are those of a shell.
int cannot_start(const Error& error) {
  not_done(error.what);
  return error.code == std::errc::no_such_file_or_directory ? 127 : 126;
}

Result<std::vector<WorkerJob>> jobs_in(const client::MemberResponse& response) try {
  std::vector<WorkerJob> jobs;
  std::istringstream lines(response.body);
  for (std::string line; std::getline(lines, line);) {
    const auto job = nlohmann::json::parse(line);
    std::string value;
    if (job.contains("base64")) {
      value = from_base64(job.at("base64").get<std::string>()).value_or("");
    } else if (!job.at("message").is_null()) {
      value = job.at("message");
    }
    jobs.push_back({job.at("partition"), job.at("offset"), job.at("attempt"), job.at("lock_ms"),
                    job.at("receipt"), std::move(value)});
  }
  return jobs;
} catch (const nlohmann::json::exception&) {
  return failure(std::errc::protocol_error, client::words_of_foreign_answer(response));
}

std::string name_of_job(const WorkerJob& job) {
  return "the job at offset " + std::to_string(job.offset) + " of partition " + std::to_string(job.partition);
}

class JobWorker {
 public:
  JobWorker(const Options& options, std::string program)
      : options_(options),
        program_(std::move(program)),
        topic_(log_name_in(options)),
        path_(path_in(standard_words,
                      client::path_of_group(options.log.reader.empty() ? topic_ : options.log.reader)) +
              "/" + topic_ + "/") {}

  int run() {
    transport::start_coroutine(io_.get_executor(), watch_signals());
    transport::start_coroutine(io_.get_executor(), take_jobs());
    io_.run();
    return status_;
  }

 private:
  // The coroutine of a job has this object while its command runs.
  struct Process {
    transport::Wakeup ended;
    std::optional<int> status = {};
  };

  asio::awaitable<void> watch_signals() {
    for (;;) {
      const auto [error, signal] = co_await signals_.async_wait(transport::as_result);
      if (error) co_return;
      if (signal == SIGINT && stopping_.is_cancelled()) {
        for (const auto& [id, process] : processes_) ::kill(-id, SIGINT);
      }
      signal == SIGCHLD ? reap() : stop(0);
    }
  }

  // As the first process of a container, this program also gets the orphans of its commands.
  void reap() {
    int status = 0;
    for (pid_t id = 0; (id = ::waitpid(-1, &status, WNOHANG)) > 0;) {
      const auto process = processes_.extract(id);
      if (process.empty()) continue;
      process.mapped()->status = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
      process.mapped()->ended.notify();
    }
  }

  void stop(int status) {
    if (status_ == 0) status_ = status;
    if (stopping_.is_cancelled()) return;
    if (status == 0 && running_ > 0)
      warn("stopping as soon as the running jobs are finished; another Ctrl-C interrupts them");
    stopping_.cancel();
    job_ended_.notify();
  }

  // A member that is older or has a full disk may be followed by one that serves the call.
  asio::awaitable<client::HttpClient::Outcome> post(const std::string& call, client::HttpTerms terms) {
    terms.is_unsupported = [usual =
                                terms_about_logs().is_unsupported](const client::MemberResponse& response) {
      return response.status != 200 && usual(response);
    };
    return http_->call({.method = "POST", .target = path_ + call}, std::move(terms));
  }

  asio::awaitable<void> take_jobs() {
    // The first call does not wait, and has a timeout, so that a wrong address or name shows at once.
    for (bool is_first = true; !stopping_.is_cancelled();) {
      if (running_ >= options_.parallel) {
        co_await job_ended_.wait();
        continue;
      }
      const std::chrono::seconds wait = is_first ? std::chrono::seconds(0) : take_waits;
      client::HttpTerms terms{.held = wait, .cancellation = stopping_};
      if (std::exchange(is_first, false)) terms.until = WorkClock::now() + options_.timeout;
      const std::string call =
          "take?limit=" + std::to_string(std::min(options_.parallel - running_, jobs_per_call_max)) +
          "&wait=" + std::to_string(wait.count()) + "s";
      auto taking = post(call, std::move(terms));
      const client::HttpClient::Outcome response = co_await std::move(taking);
      if (response || !stopping_.is_cancelled()) start_jobs(response);
    }
    while (running_ > 0) co_await job_ended_.wait();
    io_.stop();
  }

  void start_jobs(const client::HttpClient::Outcome& response) {
    if (!response) {
      const auto last = response.error().last.and_then(json_about_logs);
      const bool is_older = !last && last.error().code == std::errc::not_supported;
      return stop(not_done(response.error().error.what + (is_older ? "; upgrade every member first" : "")));
    }
    if (response->status != 200) {
      const Error error = json_about_logs(*response).error();
      const bool is_missing = response->status == 404 && error.code != std::errc::not_supported;
      return stop(not_done(error.what + (is_missing ? "; bellwetherctl queue NAME creates a queue" : "")));
    }
    auto jobs = jobs_in(*response);
    if (!jobs) return stop(not_done(jobs.error().what));
    for (WorkerJob& job : *jobs) {
      ++running_;
      transport::start_coroutine(io_.get_executor(), run_job(std::move(job)));
    }
  }

  asio::awaitable<void> run_job(WorkerJob job) {
    Process process{transport::Wakeup(io_.get_executor())};
    if (const auto id = start_job_process(program_, options_.program, job)) {
      processes_[*id] = &process;
      co_await keep_lock(job, process);
    } else {
      stop(cannot_start(id.error()));
    }
    const char* verdict = process.status == 0                  ? "accept"
                          : process.status == rejecting_status ? "reject"
                                                               : "release";
    if (process.status.value_or(0) != 0) {
      warn("attempt " + std::to_string(job.attempt) + " of " + name_of_job(job) + " has ended with status " +
           std::to_string(*process.status) +
           (process.status == rejecting_status ? ", which rejects it" : ""));
    }
    co_await settle(job, verdict);
    --running_;
    job_ended_.notify();
  }

  // Returns when the command has exited. A renewal is never cancelled, because one that arrived after the release
  // would lock the job again.
  asio::awaitable<void> keep_lock(WorkerJob& job, Process& process) {
    bool has_lock = true;
    auto renewed_at = WorkClock::now();
    while (!process.status) {
      const std::chrono::milliseconds interval(job.lock_ms / 3);
      const auto left =
          std::chrono::ceil<std::chrono::milliseconds>(renewed_at + interval - WorkClock::now());
      if (!has_lock || left.count() > 0) {
        std::optional<transport::Deadline> due;
        if (has_lock) due.emplace(io_.get_executor(), left, [&process] { process.ended.notify(); });
        co_await process.ended.wait();
        continue;
      }
      renewed_at = WorkClock::now();
      auto renewing = post("renew?receipt=" + job.receipt, {.until = renewed_at + options_.timeout});
      const client::HttpClient::Outcome response = co_await std::move(renewing);
      if (!response) continue;
      const auto json = json_about_logs(*response);
      has_lock = json.has_value();
      if (has_lock) job.lock_ms = nlohmann::json::parse(*json).value("lock_ms", job.lock_ms);
      if (!has_lock) warn("the lock of " + name_of_job(job) + " cannot be renewed: " + json.error().what);
    }
  }

  // An accept applies even after its lock has ended, so it is retried for as long as the worker goes on.
  asio::awaitable<void> settle(const WorkerJob& job, const char* verdict) {
    for (;;) {
      const bool is_last = stopping_.is_cancelled();
      auto settling =
          post(verdict + ("?receipt=" + job.receipt), {.until = WorkClock::now() + options_.timeout});
      const client::HttpClient::Outcome response = co_await std::move(settling);
      if (response && response->status == 200) co_return;
      if (!response && !is_last && response.error().error.code == std::errc::timed_out) continue;
      warn(std::string("cannot ") + verdict + " " + name_of_job(job) + ", so it may run again: " +
           (response ? json_about_logs(*response).error().what : response.error().error.what));
      co_return;
    }
  }

  const Options& options_;
  const std::string program_;
  const std::string topic_;
  const std::string path_;
  client::Members members_{options_.members};
  asio::io_context io_{1};
  asio::signal_set signals_{io_, SIGCHLD, SIGINT, SIGTERM};
  const std::shared_ptr<client::HttpClient> http_ =
      std::make_shared<client::HttpClient>(io_.get_executor(), members_, random_number(),
                                           [](const std::string& reason) { warn(reason + "; retrying"); });
  const client::Cancellation stopping_;
  transport::Wakeup job_ended_{io_.get_executor()};
  std::map<pid_t, Process*> processes_;
  // A job runs until the cluster has its verdict.
  std::uint32_t running_ = 0;
  int status_ = 0;
};

}  // namespace

int run_work(const Options& options) {
  const auto program = find_program(options.program.front());
  return program ? JobWorker(options, *program).run() : cannot_start(program.error());
}

}  // namespace bellwether::ctl
