// transport/admission.hpp: bounds the memory held by the large requests of one MemoryShare (KA14).
// A connection needs admission before it reads a large request. Otherwise a few hundred producers at full
// speed would exceed the clients' memory budget, and some would be disconnected.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <cstddef>
#include <functional>
#include <list>
#include <optional>
#include <utility>

#include "transport/coroutine.hpp"
#include "transport/semaphore.hpp"

namespace bellwether::transport {

class Admission {
 public:
  Admission(asio::any_io_executor executor, std::size_t bytes_max)
      : executor_(std::move(executor)), bytes_max_(bytes_max) {}

  // The state of one connection.
  class Share {
   public:
    Share(Admission& admission, std::function<void()> on_admitted)
        : admission_(admission), on_admitted_(std::move(on_admitted)) {}
    ~Share() { update(0, true); }
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

    // Requests admission for this many bytes, unless it was requested already. `on_admitted` may run at once.
    void request(std::size_t bytes);
    bool is_admitted() const { return state_ == State::reading || state_ == State::overdue; }
    bool is_waiting() const { return state_ == State::waiting || state_ == State::arrived; }
    // Adds a request that has been read to the held bytes, and runs `on_admitted`, once those are below the bound.
    // Many overdue requests may arrive together.
    void hold_when_possible(std::size_t bytes);
    // Sets the bytes of the requests that wait for the node. `is_read` ends the admission or the wait for it.
    void update(std::size_t held_bytes, bool is_read);

   private:
    friend class Admission;
    // The states follow in this order, and each may return to idle. An overdue request is still read, but
    // lets two others in. So a thousand clients that stall in mid-request block nobody for long.
    enum class State { idle, waiting, reading, overdue, arrived };

    void ask_to_read();
    void begin_reading();
    void enter(State state);

    Admission& admission_;
    const std::function<void()> on_admitted_;
    State state_ = State::idle;
    Semaphore::Permit held_ = admission_.held_.force(0);
    Semaphore::Permit arrived_;
    Semaphore::Permit reading_;
    Semaphore::Permit huge_;
    std::size_t requested_bytes_ = 0;
    Clock::time_point overdue_at_;
    std::list<Share*>::iterator position_;
  };

 private:
  void set_reading_capacity();
  void find_overdue();

  const asio::any_io_executor executor_;
  const std::size_t bytes_max_;
  Semaphore held_{bytes_max_};
  // Requests are read within what the held ones leave.
  Semaphore intake_{bytes_max_};
  std::size_t overdue_bytes_ = 0;
  // A huge request is longer than it counts for. While it is read, overdue or not, its whole length counts
  // here, and holds up only other huge requests.
  Semaphore huge_{bytes_max_};
  // The list is ordered oldest first.
  std::list<Share*> reading_;
  std::optional<Deadline> next_check_;
};

}  // namespace bellwether::transport
