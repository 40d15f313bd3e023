#include "transport/coroutine.hpp"

#include <asio/co_spawn.hpp>
#include <cstdio>
#include <utility>

namespace bellwether::transport {

void report_exception(const std::exception_ptr& exception, const char* where) {
  try {
    std::rethrow_exception(exception);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "bellwether: %s: %s; closing it\n", where, error.what());
  } catch (...) {
    std::fprintf(stderr, "bellwether: %s: unknown exception; closing it\n", where);
  }
}

void rethrow_if_any(const std::exception_ptr& exception) {
  if (exception) std::rethrow_exception(exception);
}

void start_coroutine(const asio::any_io_executor& executor, std::function<asio::awaitable<void>()> make,
                     OnEnded on_ended) {
  asio::co_spawn(executor, std::move(make), std::move(on_ended));
}

void start_coroutine(const asio::any_io_executor& executor, asio::awaitable<void> coroutine,
                     OnEnded on_ended) {
  asio::co_spawn(executor, std::move(coroutine), std::move(on_ended));
}

asio::awaitable<void> Wakeup::wait() {
  is_waiting_ = true;
  co_await timer_.async_wait(as_result);
}

void Wakeup::notify() {
  if (std::exchange(is_waiting_, false)) timer_.cancel();
}

Deadline::Deadline(const asio::any_io_executor& executor, std::chrono::milliseconds within,
                   std::function<void()> on_expiry)
    : timer_(executor, within), is_over_(std::make_shared<bool>(false)) {
  timer_.async_wait([is_over = is_over_, on_expiry = std::move(on_expiry)](std::error_code) {
    if (!*is_over) on_expiry();
  });
}

Deadline::~Deadline() { *is_over_ = true; }

}  // namespace bellwether::transport
