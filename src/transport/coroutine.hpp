// transport/coroutine.hpp: the few words that every coroutine here needs. Errors come as values, one
// coroutine wakes another without a lost wake-up, a deadline closes a socket, and no exception is swallowed.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <asio/steady_timer.hpp>
#include <asio/use_awaitable.hpp>
#include <asio/version.hpp>
#include <chrono>
#include <exception>
#include <functional>
#include <memory>
#include <system_error>
#include <type_traits>
#include <utility>

// Asio 1.24 has as_tuple outside of `experimental`, from where later releases have removed it.
#if ASIO_VERSION >= 102400
#include <asio/as_tuple.hpp>
#else
#include <asio/experimental/as_tuple.hpp>
#endif

namespace bellwether::transport {

using Clock = std::chrono::steady_clock;

// `auto [error, size] = co_await socket.async_read_some(buffer, as_result);`
#if ASIO_VERSION >= 102400
constexpr auto as_result = asio::as_tuple(asio::use_awaitable);
#else
constexpr auto as_result = asio::experimental::as_tuple(asio::use_awaitable);
#endif
using AsResult = std::remove_const_t<decltype(as_result)>;

// Says on stderr what a coroutine died of. Only a mistake of our own or a lack of memory gets here.
void report_exception(const std::exception_ptr& exception, const char* where);

// Is called when a coroutine has ended, with the exception that ended it or with null.
using OnEnded = std::function<void(const std::exception_ptr&)>;
void rethrow_if_any(const std::exception_ptr& exception);

// These are asio::co_spawn, compiled once: its templates cost about a second for each type of lambda.
// `make` lives as long as the coroutine that it returns.
void start_coroutine(const asio::any_io_executor& executor, std::function<asio::awaitable<void>()> make,
                     OnEnded on_ended = rethrow_if_any);
void start_coroutine(const asio::any_io_executor& executor, asio::awaitable<void> coroutine,
                     OnEnded on_ended = rethrow_if_any);

// Runs `self->member()`, keeps `self` alive until it has ended, and closes `self` if it throws.
template <typename Self, typename Member>
void spawn(const asio::any_io_executor& executor, std::shared_ptr<Self> self, Member member,
           const char* where) {
  auto run = [self, member] { return (self.get()->*member)(); };
  auto ended = [self, where](const std::exception_ptr& exception) {
    if (!exception) return;
    report_exception(exception, where);
    self->close();
  };
  start_coroutine(executor, std::move(run), std::move(ended));
}

// One coroutine sleeps, others wake it. What it waits for is state of its owner: look at it before and after,
// since a wake-up only says that something may have changed.
class Wakeup {
 public:
  explicit Wakeup(const asio::any_io_executor& executor) : timer_(executor, Clock::time_point::max()) {}

  asio::awaitable<void> wait();
  void notify();

 private:
  asio::steady_timer timer_;
  bool is_waiting_ = false;
};

// Calls `on_expiry` unless it is destroyed before `within` has passed.
class Deadline {
 public:
  Deadline(const asio::any_io_executor& executor, std::chrono::milliseconds within,
           std::function<void()> on_expiry);
  // Closes the socket or stream; what it was doing then ends with an error.
  template <typename Socket>
  Deadline(Socket& socket, std::chrono::milliseconds within)
      : Deadline(socket.get_executor(), within, [&socket] {
          std::error_code ignored;
          socket.close(ignored);
        }) {}
  ~Deadline();
  Deadline(const Deadline&) = delete;
  Deadline& operator=(const Deadline&) = delete;

 private:
  asio::steady_timer timer_;
  std::shared_ptr<bool> is_over_;  // the timer's own word comes too late once an expiry is queued
};

}  // namespace bellwether::transport
