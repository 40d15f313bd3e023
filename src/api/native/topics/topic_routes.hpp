// api/native/topics/topic_routes.hpp: the calls that show, create, change and delete topics (docs/http.md; LG5, LG6). A token sees only
// the topics that it may use (LG8).
// Threads: the I/O thread. A worker writes a long list.
#pragma once

#include <asio/awaitable.hpp>

#include "api/http/exchange.hpp"
#include "api/http/request.hpp"
#include "api/http/response.hpp"

namespace bellwether::http {

asio::awaitable<Response> list_logs(Request request, Manner& manner, Exchange& exchange);
asio::awaitable<Response> show_log(Request request, Manner& manner, Exchange& exchange);
asio::awaitable<Response> put_log(Request request, Manner& manner, Exchange& exchange);
asio::awaitable<Response> remove_log(Request request, Manner& manner, Exchange& exchange);
asio::awaitable<Response> empty_topic(Request request, Manner& manner, Exchange& exchange);

}  // namespace bellwether::http
