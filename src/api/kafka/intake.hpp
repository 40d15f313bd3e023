// api/kafka/intake.hpp: bounds the memory that the Produce requests of all connections hold together (KA14). A connection asks before it
// reads a large request. Without that, a few hundred producers at full speed would exceed the budget of all clients, and some would
// lose their connections.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <cstddef>
#include <functional>
#include <list>
#include <optional>
#include <utility>

#include "transport/coroutine.hpp"

namespace bellwether::kafka {

class Intake {
 public:
  Intake(asio::any_io_executor executor, std::size_t bytes_max)
      : executor_(std::move(executor)), bytes_max_(bytes_max) {}

  // The part of one connection.
  class Share {
   public:
    Share(Intake& intake, std::function<void()> on_admitted)
        : intake_(intake), on_admitted_(std::move(on_admitted)) {}
    ~Share() { update(0, true); }
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

    // Asks to read a request of this size, unless the connection has asked already. `on_admitted` may be called at once.
    void ask(std::size_t bytes);
    bool is_admitted() const { return state_ == State::reading || state_ == State::overdue; }
    // Counts the bytes of the requests that wait for the node. `is_read` ends the admission, or the wait for it.
    void update(std::size_t held_bytes, bool is_read);

   private:
    friend class Intake;
    // idle -> waiting -> reading -> overdue, and from each state back to idle. An overdue request is read on without being counted,
    // so that a client which stops in mid-request does not hold up the others.
    enum class State { idle, waiting, reading, overdue };

    void enter(State state);

    Intake& intake_;
    const std::function<void()> on_admitted_;
    State state_ = State::idle;
    std::size_t held_bytes_ = 0;
    std::size_t asked_bytes_ = 0;
    transport::Clock::time_point overdue_at_;
    std::list<Share*>::iterator place_;
  };

 private:
  void admit();

  const asio::any_io_executor executor_;
  const std::size_t bytes_max_;
  std::size_t counted_bytes_ = 0;
  // Both lists have the oldest first.
  std::list<Share*> waiting_;
  std::list<Share*> reading_;
  std::optional<transport::Deadline> next_look_;
};

}  // namespace bellwether::kafka
