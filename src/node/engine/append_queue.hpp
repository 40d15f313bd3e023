// node/engine/append_queue.hpp: appends take turns here while the leader's window is closed
// (docs/internals/backpressure.md). A refusal would let a later append of the same client overtake the refused one.
// A connection that waits is not read, and so has one place in the queue.
// Threads: the I/O thread.
#pragma once

#include <cstdint>
#include <functional>

#include "transport/wait_queue.hpp"

namespace bellwether::node {

class AppendQueue {
 public:
  struct Capacity {
    // Returns whether the leader has memory and disk space for so many bytes.
    std::function<bool(std::uint64_t)> fits;
    std::function<bool()> is_window_open;
  };
  // Appends up to this size may pass the queue, while they add no more than an eighth to its bytes.
  static constexpr std::uint64_t small_bytes_max = std::uint64_t{16} * 1024;

  AppendQueue(asio::io_context& io, Capacity capacity);

  bool may_append(std::uint64_t bytes) const {
    return (is_in_turn() || may_pass(bytes)) && capacity_.fits(bytes);
  }
  bool is_empty() const { return waiters_.is_empty(); }
  // The engine calls this function just before each append. It returns false if the append is out of turn.
  bool on_append(std::uint64_t bytes);
  // The queue does not count as standing still while the leader paces the producers.
  void on_paced() { waiters_.extend_deadlines(transport::WaitQueue::Clock::now() + std::chrono::seconds(1)); }
  // In its turn the waiter may append while may_append() holds. Its deadline counts only while the queue stands still.
  void wait(transport::WaitQueue::Waiter waiter) { waiters_.wait(std::move(waiter), {}); }

 private:
  static constexpr std::uint64_t credit_bytes_max = 8 * small_bytes_max;

  bool is_in_turn() const {
    return (waiters_.is_empty() || waiters_.is_serving()) && capacity_.is_window_open();
  }
  bool may_pass(std::uint64_t bytes) const { return bytes <= small_bytes_max && bytes < credit_bytes_; }

  const Capacity capacity_;
  transport::WaitQueue waiters_;
  std::uint64_t credit_bytes_ = 0;
};

}  // namespace bellwether::node
