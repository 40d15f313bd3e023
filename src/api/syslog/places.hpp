// api/syslog/places.hpp: how many connections may hold something that is not stored yet; the others wait their turn, and what
// they were sent stays with their senders. So a cluster without a leader costs a node a bounded memory.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

namespace bellwether::syslog {

class Places {
 public:
  // Somebody who waits: wakes up and takes a place; false: it wants none any more.
  using Waiter = std::function<bool()>;

  explicit Places(std::size_t places) : free_(places) {}

  bool take() {
    if (free_ == 0) return false;
    --free_;
    return true;
  }
  void wait(Waiter waiter) { waiting_.push_back(std::move(waiter)); }
  void give_back() {
    ++free_;
    while (!waiting_.empty()) {
      const Waiter waiter = std::move(waiting_.front());
      waiting_.pop_front();
      if (waiter()) return;
    }
  }
  std::size_t free() const { return free_; }

 private:
  std::size_t free_;
  std::deque<Waiter> waiting_;
};

}  // namespace bellwether::syslog
