#include "ctl/jobs/guard_process.hpp"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <system_error>
#include <utility>
#include <vector>

#include "base/printable.hpp"
#include "ctl/jobs/guard.hpp"
#include "ctl/jobs/process_tree.hpp"

namespace bellwether::ctl {
namespace {

constexpr std::chrono::seconds rest_is_told_after{10};
constexpr std::chrono::milliseconds killed_again_after{100};  // what was started meanwhile
constexpr std::size_t processes_named_max = 5;
constexpr int not_executable = 126;  // as a shell has them
constexpr int not_found = 127;

bool is_ending(int signal) {
  return signal == SIGTERM || signal == SIGINT || signal == SIGHUP || signal == SIGQUIT;
}

}  // namespace

GuardProcess::GuardProcess(const Options& options, const Signals& signals, const Tenure& tenure,
                           const GuardPipes& pipes)
    : options_(options),
      signals_(signals),
      tenure_(tenure),
      pipes_(pipes),
      timer_(::timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC)) {
  if (timer_ < 0) throw std::system_error(errno, std::generic_category(), "timerfd_create");
}

int GuardProcess::run() {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  start();
  while (reap()) {
    take_orders();
    look_at_the_time();
    wait();
  }
  return lost_at_ ? Guard::lock_lost_status : status_.value_or(Guard::lock_lost_status);
}

int GuardProcess::end_what_is_left(const std::string& why) {
  lose(why);
  while (reap()) {
    look_at_the_time();
    wait();
  }
  return Guard::lock_lost_status;
}

void GuardProcess::start() {
  const pid_t parent = ::getpid();
  command_ = ::fork();
  if (command_ == 0) become_command(parent);
  if (command_ < 0) throw std::system_error(errno, std::generic_category(), "fork");
}

void GuardProcess::become_command(pid_t parent) const {
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  if (::getppid() != parent) ::_exit(Guard::lock_lost_status);
  std::vector<char*> arguments;
  for (const std::string& argument : options_.program)
    arguments.push_back(const_cast<char*>(argument.c_str()));
  arguments.push_back(nullptr);
  std::signal(SIGPIPE, SIG_DFL);
  signals_.restore_in_child();
  ::execvp(arguments.front(), arguments.data());
  const int error = errno;
  std::fprintf(stderr, "bellwetherctl: %s cannot be run: %s\n", arguments.front(),
               std::generic_category().message(error).c_str());
  ::_exit(error == ENOENT ? not_found : not_executable);
}

// Returns false when nothing is left to wait for.
bool GuardProcess::reap() {
  for (;;) {
    int status = 0;
    const pid_t ended = ::waitpid(-1, &status, WNOHANG);
    if (ended < 0 && errno == ECHILD) return false;
    if (ended <= 0) {
      if (status_ && options_.leaves_running && !lost_at_) return false;
      report_command();
      return true;
    }
    if (ended != command_) continue;
    status_ = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
    tells_of_rest_at_ = BootClock::now() + rest_is_told_after;
    end_rest();
  }
}

// What the command has started may go on for days. That the command has ended is known at once all the same, or another machine would
// run it again if this one died meanwhile.
void GuardProcess::report_command() {
  if (!status_ || lost_at_ || std::exchange(is_reported_, true)) return;
  [[maybe_unused]] const ssize_t written = ::write(pipes_.report, &*status_, sizeof *status_);
  ::kill(::getppid(), SIGCHLD);  // wakes bellwetherctl, which waits for its signals
}

void GuardProcess::take_orders() {
  pollfd pipe{.fd = pipes_.orders, .events = POLLIN, .revents = 0};
  while (pipes_.orders >= 0 && ::poll(&pipe, 1, 0) > 0) {
    Order order;
    if (::read(pipes_.orders, &order, sizeof order) == sizeof order) {
      follow(order);
    } else {
      pipes_.orders = -1;
      if (!lost_at_) lose("bellwetherctl was killed, so nobody renews the lock of " + options_.key);
    }
  }
}

void GuardProcess::follow(const Order& order) {
  switch (order.kind) {
    case Order::Kind::renewed:
      tenure_.renewed = BootClock::time_point(BootClock::duration(order.value));
      return;
    case Order::Kind::end:
      if (!lost_at_) lose("the lock of " + options_.key + " is lost");
      return;
    case Order::Kind::pass_on:
    case Order::Kind::note:
      break;
  }
  const int signal = static_cast<int>(order.value);
  is_to_end_ = is_to_end_ || is_ending(signal);
  if (status_) {
    end_rest();
  } else if (order.kind == Order::Kind::pass_on) {
    ::kill(command_, signal);
  }
}

// Whoever has ended the command means all of it. What a shell has started in the background does not heed SIGINT.
void GuardProcess::end_rest() const {
  if (is_to_end_ && !options_.leaves_running) signal_all(SIGTERM);
}

void GuardProcess::signal_all(int signal) const {
  const bool found_any = signal_all_below(::getpid(), signal);
  if (!found_any && command_ > 0 && !status_) ::kill(command_, signal);
}

void GuardProcess::look_at_the_time() {
  const auto now = BootClock::now();
  if (!lost_at_ && now >= tenure_.ends()) lose("the lock of " + options_.key + " is lost");
  if (lost_at_ && now >= tenure_.killed_at(*lost_at_)) signal_all(SIGKILL);
  if (tells_of_rest_at_ && now >= *tells_of_rest_at_) {
    tells_of_rest_at_.reset();
    tell_of_rest();
  }
}

void GuardProcess::tell_of_rest() const {
  const std::string text = lost_at_
                               ? "these processes cannot be ended, and may run beside the next holder of " +
                                     options_.key + ": " + those_left()
                               : "the command has ended, but what it has started goes on, and " +
                                     options_.key + " stays locked until that ends, too: " + those_left() +
                                     " (--leave-running does not wait for it)";
  std::fprintf(stderr, "bellwetherctl: %s\n", text.c_str());
}

void GuardProcess::lose(const std::string& why) {
  lost_at_ = BootClock::now();
  const bool is_too_late = *lost_at_ >= tenure_.killed_at(*lost_at_);  // the machine was suspended
  signal_all(is_too_late ? SIGKILL : SIGTERM);
  tells_of_rest_at_ = *lost_at_ + rest_is_told_after;
  std::fprintf(stderr, "bellwetherctl: %s, and the command is terminated\n", why.c_str());
}

BootClock::time_point GuardProcess::next_look() const {
  if (lost_at_) return std::max(tenure_.killed_at(*lost_at_), BootClock::now() + killed_again_after);
  return std::min(tenure_.ends(), tells_of_rest_at_.value_or(BootClock::time_point::max()));
}

void GuardProcess::wait() const {
  const auto since_boot = next_look().time_since_epoch();
  const auto seconds = std::chrono::floor<std::chrono::seconds>(since_boot);
  const itimerspec at{.it_interval = {},
                      .it_value = {.tv_sec = seconds.count(), .tv_nsec = (since_boot - seconds).count()}};
  ::timerfd_settime(timer_, TFD_TIMER_ABSTIME, &at, nullptr);
  std::array<pollfd, 3> sources = {
      {{signals_.descriptor(), POLLIN, 0}, {timer_, POLLIN, 0}, {pipes_.orders, POLLIN, 0}}};
  ::poll(sources.data(), sources.size(), -1);
  while (signals_.take())
    continue;  // only that a child has ended counts here: the other signals come as orders
}

std::string GuardProcess::those_left() const {
  const std::vector<Process> left = processes_below(::getpid());
  std::string text;
  for (std::size_t i = 0; i < std::min(left.size(), processes_named_max); ++i)
    text += (i == 0 ? "" : ", ") + printable(left[i].name) + " " + std::to_string(left[i].id);
  return left.size() > processes_named_max ? text + " and others" : text;
}

}  // namespace bellwether::ctl
