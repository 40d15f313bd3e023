// client/http_call.hpp: one HTTP request to one member, for what has no packet. client/http_client.hpp asks whichever member answers.
// Errors:  the member cannot be reached, breaks off, or does not answer in time.
// Threads: the one that runs the io_context.
#pragma once

#include <asio/awaitable.hpp>
#include <chrono>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "transport/http_response.hpp"

namespace bellwether::client {

struct HttpCall {
  std::string method = "GET";
  std::string target;  // path and query, percent-encoded
  std::string body = {};
  // The value of W3C's header of this name. It is left out unless it names a trace that is sampled.
  std::string traceparent = {};
};

using HttpAnswer = transport::HttpResponse;
using transport::header_of;

// Gives up when nothing has come for the time of `within`. A long answer may take longer than that.
asio::awaitable<Result<HttpAnswer>> http_call(std::string address, HttpCall call,
                                              std::chrono::milliseconds within);

// Returns the line of text in which Consul's calls say why they refuse, or else the status in words.
std::string reason_of(const HttpAnswer& answer);

// JSON can name only a key for which this is true.
bool is_utf8(std::string_view text);

// A key, or anything else that becomes a part of a path. A slash stays.
std::string percent_encoded(std::string_view text);

}  // namespace bellwether::client
