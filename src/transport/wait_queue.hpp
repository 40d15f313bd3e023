// transport/wait_queue.hpp: requests wait here, first come first served, for a resource that is measured and not
// counted (docs/internals/backpressure.md). The queue polls, since such a resource returns without notice.
// Threads: the I/O thread.
#pragma once

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>

#include "base/lifetime.hpp"

namespace bellwether::transport {

class WaitQueue {
 public:
  using Clock = std::chrono::steady_clock;

  struct Waiter {
    // The queue calls this function once, and never from within wait().
    std::function<void()> on_turn;
    // If this function returns true, the waiter is dropped without a call. It may be null.
    std::function<bool()> is_gone = {};
    // Soon after this time, `on_turn` is called out of turn.
    Clock::time_point until = Clock::time_point::max();
    std::uint64_t bytes = 0;
  };
  // With `after_notice` the queue does not poll, because the owner will call serve_soon().
  enum class Turn { now, later, after_notice };
  struct Rules {
    std::function<Turn(const Waiter& first)> turn_of;
    // One step serves further waiters for so long (CA1).
    Clock::duration step_time = {};
    std::function<Clock::time_point()> now = Clock::now;
  };

  WaitQueue(asio::io_context& io, Rules rules) : rules_(std::move(rules)), timer_(io) {}

  bool is_empty() const { return waiters_.empty(); }
  std::size_t size() const { return waiters_.size(); }
  // Returns true within the call of a waiter whose turn has come.
  bool is_serving() const { return is_serving_; }

  // Waiters get their turns in the order of `since`.
  void wait(Waiter waiter, Clock::time_point since);
  void serve_soon();
  // No waiter times out before this time.
  void extend_deadlines(Clock::time_point until) { extended_until_ = std::max(extended_until_, until); }
  // Gives all waiters their turn at once, because the member stops.
  void wake_all();

 private:
  Turn next_turn() const {
    return is_empty() ? Turn::after_notice : rules_.turn_of(waiters_.begin()->second);
  }
  void serve();
  void sweep();
  void expire_soon();

  const Rules rules_;
  asio::steady_timer timer_;
  std::multimap<Clock::time_point, Waiter> waiters_;
  std::deque<Waiter> expired_;
  Clock::time_point swept_at_;
  Clock::time_point extended_until_;
  bool serves_soon_ = false;
  bool is_serving_ = false;
  Lifetime lifetime_;
};

}  // namespace bellwether::transport
