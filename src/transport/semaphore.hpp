// transport/semaphore.hpp: shares a counted resource, first come first served (docs/internals/backpressure.md).
// Threads: one. A permit may outlive its semaphore.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

namespace bellwether::transport {

class Semaphore {
  struct State;
  struct Request;

 public:
  // A permit is empty, waits, or holds its units. Destroying it cancels the wait or releases the units, so its
  // owner sets a deadline by destroying it in time.
  class Permit {
   public:
    Permit() = default;
    Permit(Permit&&) noexcept = default;
    Permit& operator=(Permit&& other) noexcept;
    ~Permit() { reset(); }

    // Returns true if the permit holds its units.
    explicit operator bool() const { return state_ && !is_waiting(); }
    bool is_waiting() const;
    // Changes the units of a permit that holds them. It never waits, so it may exceed the capacity.
    void resize(std::size_t units);
    void reset();

   private:
    friend class Semaphore;
    std::shared_ptr<State> state_;
    std::shared_ptr<Request> request_;
    std::size_t units_ = 0;
  };

  explicit Semaphore(std::size_t capacity);

  // Returns an empty permit unless all units are free and nobody waits.
  Permit try_acquire(std::size_t units);
  // The permit is granted in turn while any unit is free, so a request of any size succeeds. If it has had to wait,
  // the call that frees the units runs `on_granted`.
  Permit acquire(std::size_t units, std::function<void()> on_granted);
  // Counts units that are in use already.
  Permit force(std::size_t units);

  void set_capacity(std::size_t capacity);
  std::size_t used() const;
  bool has_waiters() const;

 private:
  std::shared_ptr<State> state_;
};

}  // namespace bellwether::transport
