// library/changes.hpp: asks one query again and again, and returns its answer whenever that may have changed.
//
// Each query first makes sure of seeing all that was answered before it began (docs/internals/store.md, WA4). So no answer is older
// than the one before, whichever member gives it.
// Threads: one of the program's at a time, but any may call stop().
#pragma once

#include <asio/awaitable.hpp>
#include <atomic>
#include <memory>
#include <optional>
#include <string>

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
  const std::string query_;
  const std::optional<ClientError> refusal_;
  std::atomic<bool> is_stopped_ = false;
  // The client's thread uses the members from here on.
  const client::Cancellation stopped_;
  // The last answer had this index.
  std::string index_;
  // The next query waits at this member. It is empty while no member is known to serve.
  std::string member_;
};

}  // namespace bellwether::library
