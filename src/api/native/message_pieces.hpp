// api/native/message_pieces.hpp: answers a GET of messages with a body that goes out piece by piece: as lines or events, and compressed
// if the reader wants that. Each piece can be read in full when it has arrived.
// Errors:  those of message_query.hpp. An error of the node gets its status if it comes before the head is sent; later it is the
//          last line or event.
// Threads: the I/O thread. A worker makes the text of a large piece, and the registry's job decodes for a search.
#pragma once

#include <asio/awaitable.hpp>

#include "api/http/exchange.hpp"
#include "api/http/request.hpp"
#include "api/http/response.hpp"

namespace bellwether::http {

asio::awaitable<Response> read_messages(Request request, Manner& manner, Exchange& exchange);
// Does the same for the topic that the path names.
asio::awaitable<Response> read_log_messages(Request request, Manner& manner, Exchange& exchange);

}  // namespace bellwether::http
