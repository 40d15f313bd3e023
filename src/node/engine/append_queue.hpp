// node/engine/append_queue.hpp: backpressure. Appends wait here, first come first served, while the leader's disks do not keep up.
// A refusal would let a later append of the same client overtake the refused one. Whoever waits reads nothing more from its
// connection, and so has one place in the queue.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <utility>

namespace bellwether::node {

class AppendQueue {
 public:
  struct Waiter {
    std::uint64_t bytes = 0;
    // The queue calls this function once, outside of any step. The waiter may append within the call while may_append() holds.
    std::function<void()> go_on;
    // The queue asks this a few times a second, and calls `go_on` out of turn when it returns true.
    std::function<bool()> gives_up;
  };

  // `fits` says whether the leader can take so many bytes now.
  AppendQueue(asio::io_context& io, std::function<bool(std::uint64_t)> fits)
      : fits_(std::move(fits)), timer_(io) {}

  bool may_append(std::uint64_t bytes) const { return (waiting_.empty() || is_serving_) && fits_(bytes); }
  void wait(Waiter waiter);

 private:
  using Clock = std::chrono::steady_clock;

  void serve_after(std::chrono::milliseconds pause);
  void serve();
  void dismiss_those_who_give_up();

  const std::function<bool(std::uint64_t)> fits_;
  std::deque<Waiter> waiting_;
  asio::steady_timer timer_;
  Clock::time_point swept_at_;
  bool is_serving_ = false;
};

}  // namespace bellwether::node
