// api/native/message_query.hpp: what a GET of messages asks for, from its query and headers.
// Errors:  a value that cannot be understood, 400, naming it.
// Threads: no state.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "api/http/request.hpp"
#include "api/native/message_text.hpp"
#include "base/result.hpp"

namespace bellwether::http {

struct MessageQuery {
  TailRequest tail;
  bool as_events = false;  // server-sent events, which follow unless told not to; else NDJSON
  // A query for a named log has its request here, and of `tail` only `follow` counts then.
  std::optional<ReadRequest> of_log;
  Selection selection = {};

  bool is_search() const { return selection.search.filters() && !as_events && !tail.follow; }
};

// `now_ms` is what a time such as since=10m counts from.
std::variant<MessageQuery, Refusal> read_message_query(const Request& request, std::string_view query,
                                                       std::uint64_t now_ms);
std::variant<MessageQuery, Refusal> read_log_query(const Request& request, std::string log,
                                                   std::string_view query, std::uint64_t now_ms);

// Sets `part` if the query names one.
std::optional<Refusal> read_part(std::string_view query, std::optional<std::uint32_t>& part);
// A time without a zone is read as UTC, as the answers write it, since the client may be in another zone than this machine.
Result<ReadFrom> read_since(const std::string& text, std::uint64_t now_ms);

}  // namespace bellwether::http
