// api/http/read_deadline.hpp: the time by which a connection's present read has to end. Nearly every read ends in time, so the timer
// is not set and cancelled for each. It stays as it is unless it would come too late, and is set anew when it comes too early.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <system_error>
#include <utility>

#include "base/lifetime.hpp"

namespace bellwether::http {

class ReadDeadline {
 public:
  using Clock = std::chrono::steady_clock;

  ReadDeadline(const asio::any_io_executor& executor, std::function<void()> on_expiry)
      : timer_(executor), on_expiry_(std::move(on_expiry)) {}

  void begin_read(Clock::duration within) {
    due_ = Clock::now() + within;
    if (due_ < set_for_) set_timer();
  }
  void end_read() { due_ = never; }
  // Takes the timer out of the event loop, when no read will follow.
  void stop() {
    due_ = set_for_ = never;
    timer_.cancel();
  }

 private:
  static constexpr Clock::time_point never = Clock::time_point::max();

  void set_timer() {
    set_for_ = due_;
    timer_.expires_at(due_);
    timer_.async_wait(lifetime_.guard([this](const std::error_code& error) {
      if (!error) on_timer();
    }));
  }
  void on_timer() {
    set_for_ = never;
    if (due_ == never) return;
    if (Clock::now() < due_) return set_timer();
    due_ = never;
    on_expiry_();
  }

  asio::steady_timer timer_;
  const std::function<void()> on_expiry_;
  Clock::time_point due_ = never;
  Clock::time_point set_for_ = never;
  Lifetime lifetime_;
};

}  // namespace bellwether::http
