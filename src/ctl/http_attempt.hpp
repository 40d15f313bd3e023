// ctl/http_attempt.hpp: one attempt at an HTTP request, at one of the named members, and whether the next member may be asked.
// Threads: one.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "client/http_call.hpp"

namespace bellwether::ctl {

// Says which requests are sent to another member although the first copy may have been carried out. The second copy of a write could
// undo what another client has written in between.
enum class Retry { reads_only, writes_too };

struct HttpAttempt {
  Result<client::HttpAnswer> answer;
  // This is true if the member has served the request, or if the request is a write that must not be retried.
  bool is_final = false;
};

HttpAttempt attempt_at(const std::vector<std::string>& members, std::size_t at, const client::HttpCall& call,
                       std::chrono::milliseconds within, Retry retry = Retry::reads_only);

}  // namespace bellwether::ctl
