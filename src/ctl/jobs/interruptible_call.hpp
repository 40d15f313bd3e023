// ctl/jobs/interruptible_call.hpp: calls for the store that give way to a signal, so that a member that hangs keeps nobody
// from ending `bellwetherctl lock`.
// Threads: one.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <chrono>
#include <exception>
#include <string>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "client/http_call.hpp"
#include "ctl/jobs/signals.hpp"

namespace bellwether::ctl {

// Both functions keep `members` in the order in which they are to be asked: a member that does not answer, or that cannot serve at the
// moment (status 500 and above), goes to the end. So the first one is the member that answered last.

// Asks the first member only.
asio::awaitable<Result<client::HttpAnswer>> ask_first(std::vector<std::string>* members,
                                                      client::HttpCall call,
                                                      std::chrono::milliseconds within);

// Asks one member after the other until one serves, in `within` for all of them together. More than one may carry out the call.
asio::awaitable<Result<client::HttpAnswer>> ask_any(std::vector<std::string>* members, client::HttpCall call,
                                                    std::chrono::milliseconds within);

// Runs `io` until it is stopped, or one of `signals` waits to be taken. With null, no signal counts.
void run_until_signal(asio::io_context& io, const Signals* signals);

// Returns what `work` gives. If a signal comes first, the work is dropped, and the error is std::errc::interrupted.
template <typename Value>
Result<Value> until_signal(asio::awaitable<Result<Value>> work, const Signals* signals) {
  Result<Value> result = failure(std::errc::interrupted, "a signal has come");
  asio::io_context io(1);
  asio::co_spawn(io, std::move(work), [&](const std::exception_ptr& error, Result<Value> given) {
    if (error) std::rethrow_exception(error);
    result = std::move(given);
    io.stop();
  });
  run_until_signal(io, signals);
  return result;
}

}  // namespace bellwether::ctl
