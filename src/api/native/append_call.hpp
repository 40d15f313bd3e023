// api/native/append_call.hpp: the calls that store something. A POST brings one message or a body of lines, and may name it, so
// that the same one sent again is stored once.
// Errors:  a name that is none, 400; lines that do not fit, as in ndjson.hpp; a body that is no gzip, 400, or
//          becomes too large, 413; a log or a lock that the token may not use, 403.
// Threads: the handlers run on the I/O thread; read_append() has no state.
#pragma once

#include <asio/awaitable.hpp>
#include <optional>

#include "api/http/exchange.hpp"
#include "api/http/request.hpp"
#include "api/http/response.hpp"
#include "base/wall_clock.hpp"

namespace bellwether::http {

// The original logger's call takes every body as one message, and answers a plain OK. The call for a named log also takes a part
// and a key in its query. The call for records takes whole messages as JSON lines (record_lines.hpp). The
// two calls for timers append to NAME.timers (topics/timer_records.hpp).
enum class AppendCall { messages, log_line, named_log, records, timers, cancellation };

// Unpacks the body if it is gzip, and splits it if it is lines.
ReadAppend read_append(Request request, AppendCall call, std::uint64_t now_ms = wall_clock_ms());
// Does the same, and moves from the request, if that is small work (docs/internals/calm.md, CA1). Otherwise it returns nullopt, and leaves the
// rest to read_append().
std::optional<ReadAppend> read_small_append(Request& request, AppendCall call,
                                            std::uint64_t now_ms = wall_clock_ms());

// Runs read_append() on a worker.
asio::awaitable<ReadAppend> read_large_append(Request request, AppendCall call, std::uint64_t now_ms,
                                              Exchange& exchange);

asio::awaitable<Response> append_messages(Request request, Manner& manner, Exchange& exchange);
asio::awaitable<Response> append_to_log(Request request, Manner& manner, Exchange& exchange);
asio::awaitable<Response> append_records(Request request, Manner& manner, Exchange& exchange);
asio::awaitable<Response> append_log_line(Request request, Manner& manner, Exchange& exchange);
asio::awaitable<Response> register_producer(Request request, Manner& manner, Exchange& exchange);

}  // namespace bellwether::http
