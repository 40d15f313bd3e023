// node/report/forced_exit.hpp: ends the process without cleaning up. The log survives that as it survives a crash.
// Threads: any.
#pragma once

#include <chrono>
#include <cstdlib>
#include <string_view>
#include <thread>

#include "node/report/log.hpp"

namespace bellwether::node {

// The process exits even if the line cannot be written, as when stderr is a pipe that nobody reads.
[[noreturn]] inline void force_exit(int status, std::string_view why) {
  std::thread([status] {
    std::this_thread::sleep_for(std::chrono::seconds(1));  // a deadline
    std::_Exit(status);
  }).detach();
  log::fatal(why);
  std::_Exit(status);
}

}  // namespace bellwether::node
