// ctl/jobs/signals.hpp: the signals of `bellwetherctl lock`, taken one by one where the program waits, and by no handler.
// Threads: one.
#pragma once

#include <sys/signalfd.h>

#include <chrono>
#include <csignal>
#include <optional>

namespace bellwether::ctl {

class Signals {
 public:
  Signals();
  ~Signals();
  Signals(const Signals&) = delete;
  Signals& operator=(const Signals&) = delete;

  int descriptor() const { return descriptor_; }        // readable as long as a signal waits to be taken
  std::optional<signalfd_siginfo> take() const;         // nullopt: none waits
  void wait(std::chrono::milliseconds how_long) const;  // until one has come, or for that long
  void restore_in_child() const;  // for a program that is to run as if nobody had taken its signals

 private:
  sigset_t before_{};
  int descriptor_ = -1;
};

}  // namespace bellwether::ctl
