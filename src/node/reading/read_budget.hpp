// node/reading/read_budget.hpp: bounds the memory of reads, from before a read begins until its client has
// received the messages (LG14). Reads get smaller as the budget fills. When it is full they wait, first come,
// first served.
// Source:  Choudhury and Hahne, "Dynamic queue length thresholds for shared-memory packet switches", 1998.
// Bounds:  a read returns its first batch whatever its size, so each of the `reads_at_once_max` running reads
//          may exceed its lease.
// Threads: the I/O thread. A lease may be destroyed on any thread.
#pragma once

#include <asio/io_context.hpp>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>

#include "transport/wait_queue.hpp"

namespace bellwether::node {

class ReadBudget {
 public:
  using Clock = std::chrono::steady_clock;
  using Counter = std::shared_ptr<std::atomic<std::size_t>>;

  static constexpr std::size_t reads_at_once_max = 4;
  // Smaller reads would spend most of their time on the other partitions' bytes in each entry.
  static constexpr std::size_t lease_bytes_min = 256 * 1024;
  // A lease counts for one or two such periods, because clients that never read would otherwise stop all
  // others. Their bytes still count for their connections, which are closed if all clients together hold too
  // much.
  static constexpr std::chrono::seconds lease_period{10};

  // These bytes are in use until the lease is destroyed.
  class Lease {
   public:
    explicit Lease(Counter counter) : counter_(std::move(counter)) {}
    ~Lease() { resize(0); }
    Lease(const Lease&) = delete;
    Lease& operator=(const Lease&) = delete;

    std::size_t bytes() const { return bytes_; }
    void resize(std::size_t bytes);

   private:
    const Counter counter_;
    std::size_t bytes_ = 0;
  };

  ReadBudget(asio::io_context& io, std::size_t bytes_max,
             std::function<Clock::time_point()> now = Clock::now);

  bool has_room() { return running_ < reads_at_once_max && used_bytes() < bytes_max_; }
  bool has_waiters() const { return !waiters_.is_empty(); }
  std::size_t used_bytes();

  // Returns the lease of a read that begins now, which may be smaller than wanted. The caller checks
  // has_room() first.
  std::shared_ptr<Lease> begin_read(std::size_t wanted_bytes);
  // The caller has resized the lease to the size of the result.
  void end_read();
  // Waiters get their turns in the order of `since`.
  void wait(transport::WaitQueue::Waiter waiter, Clock::time_point since) {
    waiters_.wait(std::move(waiter), since);
  }
  // Gives all waiters their turn at once, because the member stops.
  void wake_all() { waiters_.wake_all(); }

 private:
  transport::WaitQueue::Turn next_turn();

  const std::size_t bytes_max_;
  const std::function<Clock::time_point()> now_;
  // These count the leases of this period and of the previous one.
  Counter current_;
  Counter previous_;
  Clock::time_point period_began_;
  std::size_t running_ = 0;
  // Each waiter gets a step of its own, because its read may take a millisecond (CA1).
  transport::WaitQueue waiters_;
};

}  // namespace bellwether::node
