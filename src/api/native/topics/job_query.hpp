// api/native/topics/job_query.hpp: parses the path and the query of an HTTP worker's call.
// Errors:  400, which names the parameter.
// Threads: no state.
#pragma once

#include <expected>

#include "api/http/request.hpp"

namespace bellwether::http {

// The path must be that of a worker's route, whose last word is the action.
std::expected<JobsRequest, Refusal> read_job_call(const Request& request);

}  // namespace bellwether::http
