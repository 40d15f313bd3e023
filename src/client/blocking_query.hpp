// client/blocking_query.hpp: repeats a query, and returns its response whenever that may have changed.
//
// Each query first makes sure that it sees every write that was acknowledged before it began
// (docs/internals/store.md, WA4). So no response is older than the previous one, whichever member gives it.
// Threads: the one that runs the io_context, with one call at a time.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "client/http_client.hpp"

namespace bellwether::client {

class BlockingQuery {
 public:
  // `target` has a question mark.
  explicit BlockingQuery(std::string target) : target_(std::move(target)) {}

  // Waits at the member that has responded last. If there is none, or the wait fails, reads at any member
  // under the terms that `terms_of_read` returns. Returns that read's outcome if it has no index, which is a
  // failure.
  asio::awaitable<HttpClient::Outcome> next(HttpClient& http, std::function<HttpTerms()> terms_of_read);

 private:
  std::string target_;
  std::string index_;
  std::string member_;
};

}  // namespace bellwether::client
