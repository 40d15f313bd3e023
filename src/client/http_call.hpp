// client/http_call.hpp: an HTTP request to a member, for operations that have no packet, and its response.
// Threads: no state.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "transport/http_response.hpp"
#include "transport/url.hpp"

namespace bellwether::client {

struct HttpCall {
  std::string method = "GET";
  std::string target;  // path and query, percent-encoded
  std::string body = {};
  // The value of W3C's header of this name. It is left out unless it names a trace that is sampled.
  std::string traceparent = {};
  // On a connection without a login, this token replaces the program's own. An empty one means none. The caller ensures
  // that it is valid in a header.
  std::optional<std::string> token = {};
  // This function gets the size of each chunk of a response as it arrives.
  std::function<void(std::size_t)> on_received = {};
  // Unless this is empty, it is sent as the Idempotency-Key. The caller ensures that it is valid in a header.
  std::string idempotency_key = {};
};

// A member ignores the tokens of requests on a connection that has logged in. So a program that forwards the
// requests of others puts a token into each one (docs/internals/agent.md, AG6).
enum class Authentication { by_login, by_header };

using HttpAnswer = transport::HttpResponse;
using transport::header_of;

// Returns the index by which a query can wait for the next change, or an empty string. Every member's
// response to a read has one, also for an absent key, while the 404 of any other web server has none.
inline std::string index_of(const HttpAnswer& answer) { return header_of(answer, "X-Consul-Index"); }

// Returns the line of text in which Consul's calls say why they refuse, or else the status in words.
std::string reason_of(const HttpAnswer& answer);

// A key, or anything else that becomes a part of a path. A slash stays.
using transport::percent_encoded;
std::string path_of_key(std::string_view key);

}  // namespace bellwether::client
