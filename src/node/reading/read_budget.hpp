// node/reading/read_budget.hpp: bounds the memory of reads, from before a read begins until its client has
// received the messages (LG14). Reads get smaller as the budget fills. When it is full they wait, first come,
// first served.
// Source:  Choudhury and Hahne, "Dynamic queue length thresholds for shared-memory packet switches", 1998.
// Bounds:  a read returns its first batch whatever its size, so each of the `reads_at_once_max` running reads
//          may exceed its lease.
// Threads: the I/O thread. A lease may be destroyed on any thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>

namespace bellwether::node {

class ReadBudget : public std::enable_shared_from_this<ReadBudget> {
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

  struct Waiter {
    // The budget calls this function when it has free bytes and all earlier waiters have had their turn, or
    // soon after `until`.
    std::function<void()> on_turn;
    // If this function returns true, the waiter is dropped without a call. It may be null.
    std::function<bool()> is_gone = {};
    Clock::time_point until = Clock::time_point::max();
  };

  ReadBudget(asio::io_context& io, std::size_t bytes_max,
             std::function<Clock::time_point()> now = Clock::now);

  bool has_room() { return running_ < reads_at_once_max && used_bytes() < bytes_max_; }
  bool has_waiters() const { return !waiters_.empty(); }
  std::size_t used_bytes();

  // Returns the lease of a read that begins now, which may be smaller than wanted. The caller checks
  // has_room() first.
  std::shared_ptr<Lease> begin_read(std::size_t wanted_bytes);
  // The caller has resized the lease to the size of the result.
  void end_read();
  // Waiters get their turns in the order of `since`.
  void wait(Waiter waiter, Clock::time_point since);
  // Gives all waiters their turn at once, because the member stops.
  void wake_all();

 private:
  void admit_soon();
  void admit_next();
  void sweep();
  void expire_soon();

  const std::size_t bytes_max_;
  const std::function<Clock::time_point()> now_;
  asio::steady_timer timer_;
  // These count the leases of this period and of the previous one.
  Counter current_;
  Counter previous_;
  Clock::time_point period_began_;
  std::size_t running_ = 0;
  std::multimap<Clock::time_point, Waiter> waiters_;
  std::deque<Waiter> expired_;
  Clock::time_point swept_at_;
  bool admits_soon_ = false;
};

}  // namespace bellwether::node
