// api/http/ignored_parameters.hpp: reports the query parameters that a call about messages, topics or groups ignores.
// A refusal would break programs that send them today, so they are named in a response header and in the log.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <set>
#include <string>

#include "api/http/calls.hpp"

namespace bellwether::http {

class IgnoredParameters {
 public:
  // Returns the value of the header Bellwether-Ignored, or an empty text. Each warning is logged once an hour.
  std::string report(const Route& route, const Request& request, service::Service& service);

 private:
  std::set<std::string> logged_;
  std::chrono::steady_clock::time_point forget_at_;
};

}  // namespace bellwether::http
