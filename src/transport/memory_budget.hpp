// transport/memory_budget.hpp: what all clients of a node may keep in its memory together: requests that are not whole yet,
// answers that are not taken yet, and what was read for them. Whoever needs more than is left costs the one its part on
// which nothing has moved for the longest time: that of a client which is slow on purpose, or gone without a word.
// Source:  least recently used, as in a cache.
// Units:   bytes, as their owners count them; a connection's own buffers are not in it.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>

#include "transport/admission.hpp"
#include "transport/limits.hpp"

namespace bellwether::transport {

class MemoryBudget {
 public:
  explicit MemoryBudget(const ConnectionLimits& limits) : limits_(limits) {}
  MemoryBudget(const MemoryBudget&) = delete;
  MemoryBudget& operator=(const MemoryBudget&) = delete;

  // What one connection has of it; given back when it is destroyed.
  class Part {
   public:
    using GiveWay = std::function<void()>;
    // `give_way`: frees what it holds, its own call of hold() may be under way. It counts as free already.
    Part(std::shared_ptr<MemoryBudget> budget, GiveWay give_way);
    ~Part();
    Part(const Part&) = delete;
    Part& operator=(const Part&) = delete;

    void hold(std::size_t bytes);  // so much in all, from now on; may have this or others give way
    void moved();                  // something came in, or was taken: it is the last to give way
    std::size_t output_share() const { return budget_->output_share(); }
    // All connections get the same Admission for a share.
    Admission& admission(MemoryShare share, const asio::any_io_executor& executor);

   private:
    friend class MemoryBudget;
    void give_back();

    std::shared_ptr<MemoryBudget> budget_;
    GiveWay give_way_;
    std::size_t bytes_ = 0;
    std::list<Part*>::iterator place_;
  };

  std::size_t held_bytes() const { return held_; }
  // Of answers that wait, for each connection: the more of them hold something, the less.
  std::size_t output_share() const;

 private:
  void make_room();

  const ConnectionLimits limits_;
  std::size_t held_ = 0;
  std::list<Part*> holding_;  // that whose last movement is the longest ago first
  std::list<Part*> idle_;     // those that hold nothing
  std::map<MemoryShare, Admission> admissions_;
  bool is_making_room_ = false;
};

}  // namespace bellwether::transport
