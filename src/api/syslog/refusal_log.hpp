// api/syslog/refusal_log.hpp: tells the operator in the node's log whose records are refused, and why. Syslog has no answers, so
// its sender never learns it. Each sender is named once a minute, whatever the number of its connections and records.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "service/service.hpp"

namespace bellwether::syslog {

class RefusalLog {
 public:
  using Time = std::chrono::steady_clock::time_point;

  explicit RefusalLog(service::Service& service) : service_(service) {}

  // `sender` is the address without the port, which changes with each connection; `what` goes on behind it.
  // A loss has its own minute for each reason, so that a line about a retry never hides it.
  void say(const std::string& sender, const std::string& what, Time now, std::optional<ErrorCode> loss = {});

 private:
  service::Service& service_;
  // The map says when each sender was last named.
  std::map<std::pair<std::string, std::optional<ErrorCode>>, Time> said_;
};

}  // namespace bellwether::syslog
