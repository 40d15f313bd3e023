// ctl/terminal.hpp: a terminal's screen, taken for a while and given back as it was, also after Ctrl-C.
// Threads: one; at most one of them at a time.
#pragma once

#include <termios.h>

#include <array>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <string>

namespace bellwether::ctl {

class Terminal {
 public:
  static bool is_there();  // stdout is one

  Terminal();
  ~Terminal();
  Terminal(const Terminal&) = delete;
  Terminal& operator=(const Terminal&) = delete;

  // In the place of what is there. False: nobody reads it any more.
  bool show(const std::string& text) const;
  // Waits that long, or until the window has another size. False: the person wants to end.
  bool wait(std::chrono::milliseconds how_long) const;

 private:
  termios before_{};
  bool has_keys_ = false;
};

// Ends what waits: SIGINT, SIGTERM and SIGHUP are asked for from then on, instead of ending the program.
void catch_interrupts();
bool is_interrupted();
bool wait_or_interrupted(std::chrono::milliseconds how_long);  // false: interrupted

// Catches those signals only while it lives, and then gives them their former effect again.
class InterruptsCaught {
 public:
  InterruptsCaught();
  ~InterruptsCaught();
  InterruptsCaught(const InterruptsCaught&) = delete;
  InterruptsCaught& operator=(const InterruptsCaught&) = delete;

 private:
  std::array<struct sigaction, 3> former_{};
};

}  // namespace bellwether::ctl
