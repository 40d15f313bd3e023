// ctl/cluster/member_status.hpp: what a member says about itself and the others, for commands that need every member's word.
// Errors:  the member cannot be reached, refuses, or is none yet.
// Threads: one.
#pragma once

#include <chrono>
#include <string>

#include "base/result.hpp"
#include "ctl/options.hpp"
#include "protocol/packets.hpp"

namespace bellwether::ctl {

// Sends one request to exactly this member, and waits for the response.
Result<Packet> ask_one(const std::string& address, Packet request, std::chrono::milliseconds within);

Result<StatusAnswer> status_of(const std::string& address, std::chrono::milliseconds within);
// Returns the status of the first named member that responds.
Result<StatusAnswer> status_of_any(const Options& options);

// Finds the leader and retries until the timeout, so the request must be safe to repeat.
Result<Packet> ask_the_leader(const Options& options, Packet request);

}  // namespace bellwether::ctl
