// api/syslog/refusal_log.hpp: tells the operator in the node's log whose records are refused, and why. Syslog has no answers, so
// its sender never learns it. Each sender is named once a minute, whatever the number of its connections and records.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "service/service.hpp"

namespace bellwether::syslog {

class RefusalLog {
 public:
  using Time = std::chrono::steady_clock::time_point;

  explicit RefusalLog(service::Service& service) : service_(service) {}

  // `sender` is the address without the port, which changes with each connection; `what` goes on behind it.
  void say(const std::string& sender, const std::string& what, Time now);

 private:
  service::Service& service_;
  std::map<std::string, Time> said_;  // when each sender was named last
};

}  // namespace bellwether::syslog
