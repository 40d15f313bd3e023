// api/native/transaction_calls.hpp: the calls that list and abort open Kafka transactions (TX18).
// Errors:  404 if the id has no open transaction.
// Threads: the I/O thread. A worker writes a long list.
#pragma once

#include <asio/awaitable.hpp>

#include "api/http/exchange.hpp"
#include "api/http/request.hpp"
#include "api/http/response.hpp"

namespace bellwether::http {

asio::awaitable<Response> list_transactions(Request request, Manner& manner, Exchange& exchange);
asio::awaitable<Response> abort_transaction(Request request, Manner& manner, Exchange& exchange);

}  // namespace bellwether::http
