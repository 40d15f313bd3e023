// api/native/topics/group_routes.hpp: the calls that show, configure, reset and delete groups (docs/http.md; LG9, LG10).
// Errors:  404 for an unknown group; 409 for a committed offset that would move back, and for a group that has members.
// Threads: the I/O thread. A worker writes a long list.
#pragma once

#include <asio/awaitable.hpp>

#include "api/http/exchange.hpp"
#include "api/http/request.hpp"
#include "api/http/response.hpp"
#include "api/native/topics/group_bodies.hpp"

namespace bellwether::http {

asio::awaitable<Response> list_readers(Request request, Manner& manner, Exchange& exchange);
asio::awaitable<Response> show_reader(Request request, Manner& manner, Exchange& exchange);
asio::awaitable<Response> configure_group(Request request, Manner& manner, Exchange& exchange);
asio::awaitable<Response> move_reader(Request request, Manner& manner, Exchange& exchange);
asio::awaitable<Response> remove_reader(Request request, Manner& manner, Exchange& exchange);
asio::awaitable<Response> remove_group_offsets(Request request, Manner& manner, Exchange& exchange);

}  // namespace bellwether::http
