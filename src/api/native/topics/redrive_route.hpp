// api/native/topics/redrive_route.hpp: POST /v1/redrives/GROUP, by which the dashboard redrives a queue's dead letters.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>

#include "api/http/exchange.hpp"
#include "api/http/request.hpp"
#include "api/http/response.hpp"

namespace bellwether::http {

asio::awaitable<Response> redrive_group(Request request, Manner& manner, Exchange& exchange);

}  // namespace bellwether::http
