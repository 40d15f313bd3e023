// ctl/jobs/guard.hpp: a process of its own between `bellwetherctl lock` and its command. It ends everything that the command
// has started as soon as the lock may be somebody else's, also if bellwetherctl hangs, is stopped or killed.
//
//   bellwetherctl lock        renews the session, and takes signals. It writes both down a pipe
//     └─ the guard            waits for the last process below it, and watches the time. It writes back how the command has ended
//                             if something that the command has started goes on
//          └─ the command, and all that it starts
//
// What is left: a program that was asked by another way to start something (process_tree.hpp), processes of other users, both
// bellwetherctl and the guard killed at once, and the moment between the end of a suspension and the guard's first turn.
// Threads: one.
#pragma once

#include <sys/types.h>

#include <optional>

#include "ctl/jobs/signals.hpp"
#include "ctl/jobs/tenure.hpp"
#include "ctl/options.hpp"

namespace bellwether::ctl {

class Guard {
 public:
  static constexpr int lock_lost_status = 75;  // EX_TEMPFAIL of sysexits.h: trying again may help

  // Starts options.program.
  Guard(const Options& options, const Signals& signals, const Tenure& tenure);
  ~Guard();
  Guard(const Guard&) = delete;
  Guard& operator=(const Guard&) = delete;

  void renewed(BootClock::time_point asked);
  void pass_on(const signalfd_siginfo& signal) const;
  void end_command() const;  // the lock is gone

  // Returns nullopt as long as something of the command runs; then its status, or lock_lost_status.
  std::optional<int> status();
  // Returns the status of the command itself once it has ended and something that it has started goes on. A SIGCHLD tells of that. Only
  // the first call that finds the status returns it.
  std::optional<int> status_of_command() const;

 private:
  const Options& options_;
  const Signals& signals_;
  Tenure tenure_;
  pid_t process_ = 0;
  int orders_ = -1;
  int report_ = -1;
};

}  // namespace bellwether::ctl
