// client/leaderless_calls.hpp: recognises the calls that a member serves without a leader.
// Threads: no state.
#pragma once

#include <algorithm>
#include <string_view>

#include "client/http_call.hpp"

namespace bellwether::client {

// Returns false for a read with the parameter `stale`, and for a read of /v1/status/.
inline bool needs_leader(const HttpCall& call) {
  if (call.method != "GET") return true;
  std::string_view rest = call.target;
  if (rest.starts_with("/v1/status/")) return false;
  for (rest.remove_prefix(std::min(rest.find('?'), rest.size())); !rest.empty();) {
    rest.remove_prefix(1);
    if (rest.substr(0, rest.find_first_of("=&")) == "stale") return false;
    rest.remove_prefix(std::min(rest.find('&'), rest.size()));
  }
  return true;
}

}  // namespace bellwether::client
