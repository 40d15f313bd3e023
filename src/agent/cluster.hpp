// agent/cluster.hpp: the agent's connections to the members (docs/internals/agent.md, AG3).
// Threads: the I/O thread.
#pragma once

#include <algorithm>
#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "client/http_client.hpp"
#include "client/members.hpp"

namespace bellwether::agent {

class Cluster {
 public:
  // A call fails after this time without a usable member.
  static constexpr std::chrono::seconds member_within{5};

  // `remembered` has the voters from before a restart.
  Cluster(const asio::any_io_executor& executor, std::vector<std::string> seeds,
          const std::vector<std::string>& remembered);

  // Returns the terms of a call that may try for `within`, and as much longer as its response keeps arriving.
  static client::HttpTerms terms(std::chrono::milliseconds within = member_within);
  asio::awaitable<client::HttpClient::Outcome> call(client::HttpCall call, client::HttpTerms terms);

  // Later calls open new connections, while the calls in flight keep theirs.
  void forget_connections();

  // The announcer calls this whenever the leader has renewed the host.
  void note_usable() { usable_at_ = std::chrono::steady_clock::now(); }
  // Returns when a call that began at this time has gone too long without a usable member.
  std::chrono::steady_clock::time_point deadline_of(std::chrono::steady_clock::time_point began) const {
    return std::max(began, usable_at_) + member_within;
  }

  // Asks these members first, in an order of this agent's own, so that many agents spread over them.
  void prefer(std::vector<std::string> voters);
  const std::vector<std::string>& candidates() const { return members_.candidates(); }

 private:
  client::Members members_;
  const asio::any_io_executor executor_;
  std::shared_ptr<client::HttpClient> client_;
  std::chrono::steady_clock::time_point usable_at_;
};

}  // namespace bellwether::agent
