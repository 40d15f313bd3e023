// api/kafka/fetch/delayed_fetches.hpp: owns the long-polling fetches of a node, which share one timer (KA9).
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <map>
#include <memory>

#include "service/topic_service.hpp"

namespace bellwether::kafka {

using FetchClock = std::chrono::steady_clock;

class DelayedFetch {
 public:
  virtual ~DelayedFetch() = default;

  // Removes the fetch from its queue and continues it. The caller must keep the fetch alive.
  virtual void wake() = 0;
  // Returns the cost of wake(), in partitions.
  virtual std::size_t cost() const = 0;
  virtual bool has_leader_changed() const = 0;
};

class DelayedFetches : public std::enable_shared_from_this<DelayedFetches> {
 public:
  using Queue = std::multimap<FetchClock::time_point, std::shared_ptr<DelayedFetch>>;

  explicit DelayedFetches(const asio::any_io_executor& executor) : timer_(executor) {}

  Queue::iterator add(FetchClock::time_point deadline, std::shared_ptr<DelayedFetch> fetch,
                      service::TopicService& topics);
  void remove(Queue::iterator position) { queue_.erase(position); }

 private:
  void arm_timer(FetchClock::time_point time);
  void on_timer();

  Queue queue_;
  asio::steady_timer timer_;
  FetchClock::time_point timer_expiry_ = FetchClock::time_point::max();
  Subscription leadership_watch_;
};

}  // namespace bellwether::kafka
