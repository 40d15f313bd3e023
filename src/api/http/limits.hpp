// api/http/limits.hpp: what one HTTP request may be. docs/internals/limits.md says which status answers each.
#pragma once

#include <chrono>
#include <cstddef>

#include "protocol/limits.hpp"

namespace bellwether::http::limits {

constexpr std::size_t message_prefix_bytes = 4;  // what an append puts before a message: its length
constexpr std::size_t head_bytes_max = 64 * bellwether::limits::kib;  // the request line and all headers
constexpr std::size_t headers_max = 256;                              // each costs more than its bytes
constexpr std::size_t target_bytes_max = 8 * bellwether::limits::kib;
// A body becomes one message of an append, which has the limit of a packet's body.
constexpr std::size_t body_bytes_max = bellwether::limits::client_body_bytes_max - message_prefix_bytes;

// The body of a call that changes a log or moves a reader. An offset for each of 256 parts fits.
constexpr std::size_t json_body_bytes_max = 16 * bellwether::limits::kib;
// A client may send back the description of a topic with 256 partitions, and indent it.
constexpr std::size_t topic_body_bytes_max = 64 * bellwether::limits::kib;
constexpr std::size_t json_body_values_max = 4'096;

// In front of a line, from a stream of lines that was idle. Many readers take no line of more than 64 KiB.
constexpr std::size_t blanks_per_line_max = 32 * bellwether::limits::kib;

// One request searches for a key until it reaches either limit, and then tells where to continue.
constexpr std::uint64_t searched_messages_max = 1'000'000;
constexpr std::chrono::milliseconds search_time_max{500};
// A search decodes in jobs of this length, so that it takes turns with the other calls of the schema registry.
constexpr std::chrono::milliseconds search_decoding_turn{20};

constexpr std::size_t gzip_bytes_min = 1024;  // shorter answers stay as they are

// More bytes than this are split into lines, packed or written as JSON by a worker (docs/internals/calm.md, CA1).
constexpr std::size_t worked_at_once_bytes_max = 64 * bellwether::limits::kib;

// The head of a request from a client that has not shown a token yet. Thousands of these clients must not fill what all of them
// may hold together.
constexpr std::size_t stranger_head_bytes_max = 16 * bellwether::limits::kib;
// This limit applies instead at a node with --logins. Basic authentication turns the longest JWT into 19 KiB.
constexpr std::size_t login_head_bytes_max = 24 * bellwether::limits::kib;

}  // namespace bellwether::http::limits
