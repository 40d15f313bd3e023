// library/query_watch.hpp: lets a program's thread wait for the next value of a client::BlockingQuery.
// Threads: one of the program's threads at a time, but any thread may call stop().
#pragma once

#include <asio/awaitable.hpp>
#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "client/blocking_query.hpp"
#include "library/store_calls.hpp"

namespace bellwether::library {

template <typename Value>
class QueryWatch {
 public:
  // `query` has a question mark. If there is a `refusal`, next() always returns it.
  QueryWatch(std::shared_ptr<Runtime> runtime, std::string query, std::optional<ClientError> refusal)
      : runtime_(std::move(runtime)), refusal_(std::move(refusal)), query_(std::move(query)) {}

  // Waits until `parse` turns a response into another value than the last one. Returns null after stop(), and
  // after the client was closed.
  Expected<const Value*> next(Expected<Value> (*parse)(const Served&)) {
    if (is_inherited()) return inherited_error();
    if (refusal_) return *refusal_;
    for (;;) {
      const Expected<Served> served =
          is_stopped_ ? closed_error() : runtime_->wait_for<Served>([this] { return wait(); });
      if (is_stopped_ || runtime_->is_closed()) return nullptr;
      if (!served) return served.error();
      Expected<Value> value = parse(*served);
      if (!value) return value.error();
      if (!value_ || *value_ != *value) return &value_.emplace(*std::move(value));
    }
  }

  void stop() {
    is_stopped_ = true;
    runtime_->post([stopped = stopped_] { stopped.cancel(); });
  }
  bool is_inherited() const { return runtime_->is_inherited(); }

 private:
  asio::awaitable<Expected<Served>> wait() {
    const client::Cancellation::Hook hook(runtime_->closing(), [this] { stopped_.cancel(); });
    auto waiting = query_.next(runtime_->http(), [this] { return terms_of(*runtime_, stopped_); });
    client::HttpClient::Outcome served = co_await std::move(waiting);
    co_return response_in(*runtime_, std::move(served), true);
  }

  const std::shared_ptr<Runtime> runtime_;
  const std::optional<ClientError> refusal_;
  std::atomic<bool> is_stopped_ = false;
  std::optional<Value> value_;
  // These belong to the client's thread.
  const client::Cancellation stopped_;
  client::BlockingQuery query_;
};

}  // namespace bellwether::library
