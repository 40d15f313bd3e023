// api/native/problems_call.hpp: GET /v1/problems, and PUT and DELETE /v1/silences (docs/doctor.md).
// Threads: the I/O thread.
#pragma once

#include "api/http/exchange.hpp"
#include "api/http/response.hpp"

namespace bellwether::http {

asio::awaitable<Response> list_problems(Request request, Manner& manner, Exchange& exchange);
asio::awaitable<Response> change_silence(Request request, Manner& manner, Exchange& exchange);

}  // namespace bellwether::http
