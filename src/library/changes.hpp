// library/changes.hpp: lets a program's thread wait for the next response to a client::BlockingQuery.
// Threads: one of the program's at a time, but any may call stop().
#pragma once

#include <asio/awaitable.hpp>
#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "client/blocking_query.hpp"
#include "library/store_calls.hpp"

namespace bellwether::library {

class Changes {
 public:
  // `query` has a question mark. With a `refusal`, next() returns nothing else.
  Changes(std::shared_ptr<Runtime> runtime, std::string query, std::optional<ClientError> refusal);

  // Returns nullopt after stop() and after the client was closed.
  Expected<std::optional<Served>> next();
  void stop();
  bool is_inherited() const { return runtime_->is_inherited(); }

 private:
  asio::awaitable<Expected<Served>> wait();

  const std::shared_ptr<Runtime> runtime_;
  const std::optional<ClientError> refusal_;
  std::atomic<bool> is_stopped_ = false;
  // The client's thread uses the members from here on.
  const client::Cancellation stopped_;
  client::BlockingQuery query_;
};

}  // namespace bellwether::library
