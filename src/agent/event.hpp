// agent/event.hpp: lets coroutines wait until something has happened.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <chrono>

#include "client/cancellation.hpp"

namespace bellwether::agent {

// All copies of an Event are the same one, so a callback that holds a copy may outlive the waiter. It stays
// set.
class Event {
 public:
  void set() const { state_.cancel(); }
  bool is_set() const { return state_.is_cancelled(); }
  // Returns when the event is set, or after the timeout.
  asio::awaitable<void> wait_for(std::chrono::nanoseconds timeout) const {
    return client::pause_for(timeout, state_);
  }

 private:
  client::Cancellation state_;
};

// Suspends the calling coroutine, and not its thread.
inline asio::awaitable<void> pause_for(std::chrono::nanoseconds length) { return Event().wait_for(length); }

}  // namespace bellwether::agent
