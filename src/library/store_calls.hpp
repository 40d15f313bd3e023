// library/store_calls.hpp: validation of names, and HTTP requests that fail with the library's errors.
// Threads: the coroutines run on the client's thread, and the other functions have no state.
#pragma once

#include <asio/awaitable.hpp>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "bellwether/error.hpp"
#include "client/http_client.hpp"
#include "library/runtime.hpp"

namespace bellwether::library {

using Served = client::MemberResponse;

// Percent-encoding may triple the length of a key, and a node accepts paths of 8 KiB.
constexpr std::size_t name_bytes_max = 2 * 1024;
// Releasing a lead or an announcement is tried for this long. After that, it expires by its TTL.
constexpr std::chrono::seconds release_timeout{5};

// Returns nullopt if the text is valid as a key or a service's name. `noun` names it in the error.
std::optional<ClientError> refuse_name(std::string_view noun, std::string_view text);

// Returns the error for a call that no member has served and that has changed nothing.
ClientError error_of(const Runtime& runtime, const Error& error);
ClientError foreign_answer_error(const Served& served);

// Returns the terms of a call that may be retried until the client's timeout.
client::HttpTerms terms_of(const Runtime& runtime, const client::Cancellation& cancellation);
// Any status but 200 and 404 is an error, and so is the response to a read if it has no index.
Expected<Served> response_in(const Runtime& runtime, client::HttpClient::Outcome served, bool is_read);
asio::awaitable<Expected<Served>> ask_store(Runtime& runtime, client::HttpCall call,
                                            client::Cancellation cancellation, bool is_read = false);
// Runs a read on the client's thread, and blocks the calling thread meanwhile.
Expected<Served> read_store(Runtime& runtime, client::HttpCall call);

}  // namespace bellwether::library
