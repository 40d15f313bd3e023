// api/native/revision_call.hpp: PUT /v1/revision, by which an import skips revisions (docs/internals/store.md, KV18).
// Threads: the I/O thread.
#pragma once

#include "api/http/exchange.hpp"
#include "api/http/response.hpp"

namespace bellwether::http {

asio::awaitable<Response> raise_revision(Request request, Manner& manner, Exchange& exchange);

}  // namespace bellwether::http
