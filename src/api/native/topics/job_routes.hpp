// api/native/topics/job_routes.hpp: the calls by which a worker takes jobs from a share group, and finishes them
// (docs/queue-reference.md).
// Threads: the I/O thread. A worker thread writes a large response.
#pragma once

#include <asio/awaitable.hpp>

#include "api/http/exchange.hpp"
#include "api/http/response.hpp"

namespace bellwether::http {

asio::awaitable<Response> call_jobs(Request request, Manner& manner, Exchange& exchange);

}  // namespace bellwether::http
