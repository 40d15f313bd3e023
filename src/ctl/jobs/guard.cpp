#include "ctl/jobs/guard.hpp"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <exception>
#include <system_error>

#include "ctl/jobs/guard_process.hpp"

namespace bellwether::ctl {
namespace {

void give(int orders, const Order& order) {
  // The guard may have ended a moment ago, which status() tells.
  [[maybe_unused]] const ssize_t written = ::write(orders, &order, sizeof order);
}

int run_guard(const Options& options, const Signals& signals, const Tenure& tenure,
              const GuardPipes& pipes) noexcept {
  try {
    return GuardProcess(options, signals, tenure, pipes).run();
  } catch (const std::exception& error) {
    std::fprintf(stderr, "bellwetherctl: %s\n", error.what());
    return 1;
  }
}

}  // namespace

Guard::Guard(const Options& options, const Signals& signals, const Tenure& tenure)
    : options_(options), signals_(signals), tenure_(tenure) {
  std::array<int, 2> orders{};
  std::array<int, 2> report{};
  if (::pipe2(orders.data(), O_CLOEXEC) != 0 || ::pipe2(report.data(), O_CLOEXEC | O_NONBLOCK) != 0)
    throw std::system_error(errno, std::generic_category(), "pipe2");
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);  // for what is left if the guard is killed
  process_ = ::fork();
  if (process_ < 0) throw std::system_error(errno, std::generic_category(), "fork");
  if (process_ == 0) {
    ::close(orders[1]);
    ::close(report[0]);
    ::_exit(run_guard(options, signals, tenure, {.orders = orders[0], .report = report[1]}));
  }
  ::close(orders[0]);
  ::close(report[1]);
  orders_ = orders[1];
  report_ = report[0];
}

Guard::~Guard() {
  ::close(orders_);
  ::close(report_);
}

void Guard::renewed(BootClock::time_point asked) {
  tenure_.renewed = asked;
  give(orders_, {.kind = Order::Kind::renewed, .value = asked.time_since_epoch().count()});
}

void Guard::pass_on(const signalfd_siginfo& signal) const {
  const bool is_of_terminal = signal.ssi_code == SI_KERNEL;
  give(orders_,
       {.kind = is_of_terminal ? Order::Kind::note : Order::Kind::pass_on, .value = signal.ssi_signo});
}

void Guard::end_command() const { give(orders_, {.kind = Order::Kind::end}); }

std::optional<int> Guard::status() {
  int status = 0;
  if (::waitpid(process_, &status, WNOHANG) != process_) return std::nullopt;
  if (WIFEXITED(status)) return WEXITSTATUS(status);
  return GuardProcess(options_, signals_, tenure_, {})
      .end_what_is_left("the guard of the command was killed");
}

std::optional<int> Guard::status_of_command() const {
  int status = 0;
  return ::read(report_, &status, sizeof status) == sizeof status ? std::optional(status) : std::nullopt;
}

}  // namespace bellwether::ctl
