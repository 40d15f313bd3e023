// ctl/jobs/guard_process.hpp: what the guard does (guard.hpp), in a process of its own.
// Threads: one.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>

#include "ctl/jobs/signals.hpp"
#include "ctl/jobs/tenure.hpp"
#include "ctl/options.hpp"

namespace bellwether::ctl {

// One write(2) to the guard's pipe.
struct Order {
  enum class Kind : std::int64_t {
    renewed,  // `value` says when, in nanoseconds of the BootClock
    pass_on,  // `value` is a signal for the command
    note,     // the same, but the terminal has sent it to the command already
    end
  };
  Kind kind = Kind::end;
  std::int64_t value = 0;
};

// The guard's ends; -1: nobody is at the other one.
struct GuardPipes {
  int orders = -1;
  int report = -1;  // takes the status of the command, an int, if something else goes on
};

class GuardProcess {
 public:
  GuardProcess(const Options& options, const Signals& signals, const Tenure& tenure, const GuardPipes& pipes);

  // Starts the command, or takes over what is left of it, and returns its status when nothing of it runs any more.
  int run();
  int end_what_is_left(const std::string& why);

 private:
  void start();
  [[noreturn]] void become_command(pid_t parent) const;
  bool reap();
  void report_command();
  void take_orders();
  void follow(const Order& order);
  void end_rest() const;
  void signal_all(int signal) const;
  void look_at_the_time();
  void lose(const std::string& why);
  void wait() const;
  BootClock::time_point next_look() const;
  void tell_of_rest() const;
  std::string those_left() const;

  const Options& options_;
  const Signals& signals_;
  Tenure tenure_;
  GuardPipes pipes_;
  int timer_ = -1;

  pid_t command_ = 0;
  std::optional<int> status_;  // once the command itself has ended
  bool is_reported_ = false;   // status_, to bellwetherctl
  bool is_to_end_ = false;     // somebody has sent a signal to be rid of the command
  std::optional<BootClock::time_point> tells_of_rest_at_;
  std::optional<BootClock::time_point> lost_at_;
};

}  // namespace bellwether::ctl
