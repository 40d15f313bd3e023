// api/consul/kv_query.hpp: what a call of Consul's key-value API asks for, as its target says.
// Source:  https://developer.hashicorp.com/consul/api-docs/kv and .../api-docs/features/blocking
// Errors:  a parameter that cannot be read is answered with 400 and the words that Consul uses.
// Threads: no state.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "api/http/response.hpp"
#include "protocol/ids.hpp"
#include "protocol/session.hpp"

namespace bellwether::consul {

// How fresh an answer has to be, and for which change it waits.
struct Waiting {
  bool stale = false;
  Revision index = 0;               // waits for a greater one; 0: does not wait
  std::chrono::nanoseconds wait{};  // at most so long
};

struct KvQuery {
  std::string key;  // or the prefix
  bool recurse = false;
  bool keys = false;
  std::string separator;
  // Consul lacks this parameter. The names of `keys` are percent-encoded, because JSON cannot hold those that are not UTF-8.
  bool encoded = false;
  bool lines = false;  // each key as a line for people
  bool raw = false;
  Waiting waiting;
  std::uint64_t flags = 0;
  std::optional<Revision> cas;
  std::optional<SessionId> acquire;
  std::optional<SessionId> release;
};

// Returns the decoded value of a parameter, or an empty text. A `+` in it is a blank, as the clients of Go and Python write one.
std::string parameter(std::string_view query, std::string_view name);

std::variant<Waiting, http::Response> read_waiting(std::string_view query);
// `path` begins with /v1/kv/.
std::variant<KvQuery, http::Response> read_kv_query(std::string_view path, std::string_view query);

// One line of plain text, as Consul answers what is wrong.
http::Response refuse(int status, std::string why);
// Returns the answer to a `filter` at a call that has none.
http::Response refuse_filter();

}  // namespace bellwether::consul
