// api/native/topics/timer_routes.hpp: POST and DELETE of /v1/topics/{topic}/timers (docs/queue-reference.md).
// Errors:  those of an append to NAME.timers; 404 if the topic has no timers.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>

#include "api/http/exchange.hpp"
#include "api/http/request.hpp"
#include "api/http/response.hpp"

namespace bellwether::http {

asio::awaitable<Response> set_timers(Request request, Manner& manner, Exchange& exchange);
asio::awaitable<Response> cancel_timer(Request request, Manner& manner, Exchange& exchange);

}  // namespace bellwether::http
