// client/lock_calls.hpp: what KeyLock and EtcdBarrier share of Consul's calls for keys and sessions.
// Errors:  of the two kinds of key_lock.hpp, or those of `AskMember`.
// Threads: no state.
#pragma once

#include <asio/awaitable.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "base/result.hpp"
#include "client/http_call.hpp"

namespace bellwether::client {

// Takes a call to the cluster. Each call may be carried out more than once. With `held` above 0, it waits so long for a change.
using AskMember =
    std::function<asio::awaitable<Result<HttpAnswer>>(HttpCall call, std::chrono::milliseconds held)>;

struct LockEntry {
  // Both revisions are 0 if the key is absent.
  std::uint64_t created = 0;
  std::uint64_t modified = 0;
  std::uint64_t flags = 0;
  std::string value;  // base64
  std::string session;
};

std::unexpected<Error> refusal_of_lock(const HttpAnswer& answer);
std::unexpected<Error> foreign_response();
// Returns the key in the response to a GET.
Result<LockEntry> lock_entry_in(const Result<HttpAnswer>& answer);
// Returns the text at this place of a JSON body, or an empty one.
std::string text_in_answer(const std::string& body, const char* pointer);

}  // namespace bellwether::client
