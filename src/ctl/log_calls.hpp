// ctl/log_calls.hpp: the calls by HTTP for logs and readers, to whichever member answers.
// Threads: one.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "client/http_call.hpp"
#include "ctl/http_attempt.hpp"
#include "ctl/options.hpp"

namespace bellwether::ctl {

// Returns the name of the log that the command is about, which is `messages` if none was given.
std::string log_name_in(const Options& options);

// Returns the JSON with which a member has answered. The members are asked one after the other.
// Errors: `operation_not_permitted` for a refusal that no other member and no later attempt would change.
Result<std::string> ask_about_logs(const std::vector<std::string>& members, const client::HttpCall& call,
                                   std::chrono::milliseconds within, Retry retry = Retry::reads_only);

}  // namespace bellwether::ctl
