// node/stop_deadline.hpp: ends a process that is still running long after SIGINT or SIGTERM. The class receives the
// signals on a thread of its own, so it also works while the I/O thread waits for a hung disk.
// Threads: one thread constructs and destroys it.
#pragma once

#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <chrono>
#include <thread>

namespace bellwether::node {

class StopDeadline {
 public:
  // The last backup, forwarded writes, the handover, syslog and the removal take up to 19 s. Service managers kill after 30 s.
  static constexpr std::chrono::seconds stops_within{25};

  StopDeadline();
  // Stops listening for signals. The deadline of a signal that has already arrived stays in force.
  ~StopDeadline();

 private:
  asio::io_context io_;
  asio::signal_set signals_;
  std::thread thread_;
};

}  // namespace bellwether::node
