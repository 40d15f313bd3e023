// api/native/topics/leader_view.hpp: serves a GET of groups with the leader's figures at any member (QU27).
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>

#include "api/http/exchange.hpp"
#include "api/http/request.hpp"
#include "api/http/response.hpp"
#include "api/native/topics/topic_call.hpp"

namespace bellwether::http {

// Works like TopicCall::serve(), and applies the parameters `leader` and `permissions`.
asio::awaitable<Response> serve_with_leader_view(Request request, Exchange& exchange, TopicCall::Step first);

}  // namespace bellwether::http
