// bellwetherctl lock KEY -- COMMAND: runs a command on one machine at a time, and with --every once in each period.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "ctl/commands.hpp"
#include "ctl/jobs/guard.hpp"
#include "ctl/jobs/held_key.hpp"
#include "ctl/jobs/memory.hpp"
#include "ctl/jobs/plan.hpp"
#include "ctl/jobs/signals.hpp"

namespace bellwether::ctl {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds tries_again_after{1'000};
// A member that hangs keeps a waiting command from a free lock for about this long.
constexpr milliseconds looks_again_after{5'000};

Time now_by_the_wall() { return std::chrono::floor<milliseconds>(std::chrono::system_clock::now()); }

std::chrono::seconds zone_of_this_machine(Time time) {
  const std::time_t seconds = std::chrono::floor<std::chrono::seconds>(time).time_since_epoch().count();
  std::tm local{};
  return std::chrono::seconds(::localtime_r(&seconds, &local) == nullptr ? 0 : local.tm_gmtoff);
}

bool is_seen_by_a_person() { return ::isatty(STDERR_FILENO) == 1; }  // cron would send a mail

class LockedRun {
 public:
  explicit LockedRun(const Options& options) : options_(options), key_(options, signals_) {}

  int run() {
    int status = acquire();
    if (status == 0) status = run_if_due();
    key_.ignore_signals();
    if (is_taken_back_ && !key_.has_value()) {
      key_.remove();
    } else {
      key_.release();
    }
    return status;
  }

 private:
  int acquire();  // returns 0 when the key is held
  void wait_for_turn(milliseconds how_long_at_most);
  std::string by_whom();
  void report_retry(const Result<bool>& attempt);
  int run_if_due();
  int run_command();
  int watch(Guard& guard);
  void keep_the_lock(Guard& guard);
  void lose_the_lock(Guard& guard, bool session_lives);
  bool is_held() const { return !is_lost_ && BootClock::now() < key_.tenure().ends(); }
  void end_record(int status);
  Result<void> write_end();
  void note_end(int status);
  // Whether the command, which has ended, was the run of its period.
  bool counts() const { return decision_ && record_.status == 0; }
  int status_of_signal() const {
    const auto signal = signals_.take();
    return 128 + (signal ? static_cast<int>(signal->ssi_signo) : 0);
  }

  const Options& options_;
  const Time called_ = now_by_the_wall();
  const Signals signals_;
  HeldKey key_;
  JobRecord record_;
  std::string_view record_key_ = JobRecord::lock_record;
  std::optional<Decision> decision_;  // with --every
  bool is_job_ = false;               // the cluster remembers the run
  bool is_end_written_ = false;       // how it has ended, too
  bool is_lost_ = false;
  bool is_retrying_ = false;
  bool is_taken_back_ = false;  // the key was deleted, and is held again until the command has ended
};

int LockedRun::acquire() {
  const auto begin = steady_clock::now();
  for (bool was_answered = false;;) {
    const Result<bool> taken = key_.try_to_take();
    if (taken && *taken) return 0;
    const auto waited = steady_clock::now() - begin;
    if (!taken) {
      const Error& error = taken.error();
      if (has_signal(error)) return status_of_signal();
      // Once it was told that somebody has the lock, it goes on waiting, whatever happens to the cluster meanwhile.
      const bool is_hopeless = !was_answered && (!client::is_passing(error) || waited >= options_.timeout);
      if (client::is_refused(error) || is_hopeless) return not_done(error.what);
    }
    if (was_answered) report_retry(taken);
    if (options_.wait && waited >= *options_.wait) {
      return is_seen_by_a_person() ? not_done("gave up waiting for " + options_.key + by_whom()) : 1;
    }
    if (taken && !std::exchange(was_answered, true) && (!options_.once_every || is_seen_by_a_person()))
      std::fprintf(stderr, "bellwetherctl: waits for %s%s\n", options_.key.c_str(), by_whom().c_str());
    wait_for_turn(options_.wait ? std::chrono::ceil<milliseconds>(*options_.wait - waited)
                                : looks_again_after);
  }
}

// A member tells when the holder lets go. Nobody tells when a lock delay or an etcd lock is over, or when a member is back.
void LockedRun::wait_for_turn(milliseconds how_long_at_most) {
  const bool is_told = key_.is_held_by_other() && key_.watch(std::min(how_long_at_most, looks_again_after));
  if (!is_told) signals_.wait(std::min(how_long_at_most, tries_again_after));
}

// Reports the first of a series of failures that are retried.
void LockedRun::report_retry(const Result<bool>& attempt) {
  if (!attempt && has_signal(attempt.error())) return;
  if (!std::exchange(is_retrying_, !attempt) && !attempt)
    std::fprintf(stderr, "bellwetherctl: %s; trying again\n", attempt.error().what.c_str());
}

std::string LockedRun::by_whom() {
  const std::string holder = key_.other_holder();
  return holder.empty() ? "" : ", which " + holder + " has locked";
}

int LockedRun::run_if_due() {
  record_ = {.machine = client::name_of_machine(),
             .process = ::getpid(),
             .session = key_.session(),
             .started = now_by_the_wall(),
             .ended = {}};
  Result<JobMemory> memory = read_memory(key_);
  while (!memory && options_.once_every && is_held()) {
    if (has_signal(memory.error())) return status_of_signal();
    signals_.wait(tries_again_after);
    memory = read_memory(key_);
  }
  if (memory && memory->record) record_.plan = memory->record->plan;
  if (options_.once_every || (memory && memory->record)) record_key_ = JobRecord::last_run;
  // A value that is locked while somebody edits it is no job, and gets no key beside it.
  is_job_ = memory && (options_.once_every || !key_.has_value());
  if (!options_.once_every) return run_command();
  if (!memory) return not_done("it is unknown whether " + options_.key + " has run: " + memory.error().what);
  const Call call = {
      .made = called_, .now = record_.started, .every = *options_.once_every, .once = options_.once};
  decision_ = decide(record_.plan, memory->last_success, call, zone_of_this_machine);
  record_.plan = decision_->plan;
  if (decision_->runs) return run_command();
  if (is_seen_by_a_person()) {
    const bool has_failed = memory->record && memory->record->ended && memory->record->status != 0;
    const std::string where = memory->record ? ", the last time on " + memory->record->machine : "";
    std::fprintf(stderr, "bellwetherctl: %s %s in this period already%s\n", options_.key.c_str(),
                 has_failed ? "was tried" : "has run", where.c_str());
  }
  return 0;
}

int LockedRun::run_command() {
  if (is_job_) {
    const auto noted = write_memory(key_, record_key_, record_);
    if (!noted && options_.once)
      return not_done("the command is not run, since the attempt could not be recorded: " +
                      noted.error().what);
  }
  ::setenv("BELLWETHER_LOCK", client::percent_encoded(options_.key).c_str(), 1);
  ::setenv("BELLWETHER_SESSION", key_.session().c_str(), 1);
  Guard guard(options_, signals_, key_.tenure());
  const int status = watch(guard);
  key_.ignore_signals();
  if (is_job_ && !is_end_written_ && is_held()) note_end(status);
  return status;
}

int LockedRun::watch(Guard& guard) {
  for (;;) {
    while (const auto signal = signals_.take())
      if (signal->ssi_signo != SIGCHLD) guard.pass_on(*signal);
    if (const auto status = guard.status()) return *status;
    if (const auto status = guard.status_of_command()) end_record(*status);
    // If that fails, it is tried again after the next renewal.
    if (record_.ended && is_job_ && !is_end_written_ && is_held()) (void)write_end();
    keep_the_lock(guard);
  }
}

// Returns when something has changed, a signal has come, or it is time for the next renewal.
void LockedRun::keep_the_lock(Guard& guard) {
  const auto next_renewal = key_.tenure().renewed + options_.ttl / 3;
  const auto until_renewal = [&] { return std::chrono::ceil<milliseconds>(next_renewal - BootClock::now()); };
  const auto left = until_renewal();
  bool renews = left <= milliseconds::zero();
  Result<bool> held = renews || is_lost_ ? Result<bool>(true) : key_.watch(left);
  // A watch asks only one member, so a renewal has to confirm its refusal.
  renews = renews || (!held && held.error().code == std::errc::operation_not_permitted);
  if (renews) held = key_.renew();
  // Revoking a token ends its sessions at once, so the command must not run on until the end of the TTL.
  if (!held && held.error().code == std::errc::operation_not_permitted && !is_lost_) {
    std::fprintf(stderr, "bellwetherctl: %s\n", held.error().what.c_str());
    held = false;
  }
  if (renews && !is_lost_) report_retry(held);
  if (held && *held && renews) guard.renewed(key_.tenure().renewed);
  if (held && !*held && !is_lost_) lose_the_lock(guard, !renews);
  // A watch that has failed may have taken the time up to the renewal, which then must not wait.
  if (!held && !has_signal(held.error()))
    signals_.wait(renews ? tries_again_after
                         : std::clamp(until_renewal(), milliseconds::zero(), tries_again_after));
  if (is_lost_) signals_.wait(tries_again_after);
}

// If the key was deleted, others could lock it while the command still ends. So it is taken back for that long.
void LockedRun::lose_the_lock(Guard& guard, bool session_lives) {
  is_lost_ = true;
  const Result<bool> taken = session_lives ? key_.try_to_take() : Result<bool>(false);
  is_taken_back_ = taken.value_or(false);
  if (!taken && client::is_refused(taken.error()))
    std::fprintf(stderr, "bellwetherctl: %s\n", taken.error().what.c_str());
  guard.end_command();
}

// The command's own end counts, and not that of what it has started.
void LockedRun::end_record(int status) {
  if (record_.ended) return;
  record_.ended = now_by_the_wall();
  record_.status = status;
  if (counts())
    record_.plan = after_success(*decision_, std::chrono::floor<std::chrono::seconds>(*record_.ended));
}

Result<void> LockedRun::write_end() {
  const auto ended = std::chrono::floor<std::chrono::seconds>(*record_.ended);
  auto written = write_memory(key_, record_key_, record_, counts() ? std::optional(ended) : std::nullopt);
  is_end_written_ = written.has_value();
  return written;
}

void LockedRun::note_end(int status) {
  end_record(status);
  auto written = write_end();
  // Another machine runs the command again if it does not hear of the success.
  while (!written && counts() && is_held()) {
    std::this_thread::sleep_for(tries_again_after);  // nobody tells when the cluster has a leader again
    (void)key_.renew();
    written = write_end();
  }
  if (!written && counts()) {
    std::fprintf(
        stderr,
        "bellwetherctl: the command has succeeded, but that could not be stored, so %s may run again: %s\n",
        options_.key.c_str(), written.error().what.c_str());
  }
}

}  // namespace

int run_lock(const Options& options) { return LockedRun(options).run(); }

}  // namespace bellwether::ctl
