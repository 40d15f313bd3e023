// agent/cluster.hpp: the agent's connections to the members (docs/internals/agent.md, AG3).
// Threads: the I/O thread.
#pragma once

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

  // Asks these members first, in an order of this agent's own, so that many agents spread over them.
  void prefer(std::vector<std::string> voters);
  const std::vector<std::string>& candidates() const { return members_.candidates(); }

 private:
  client::Members members_;
  const std::shared_ptr<client::HttpClient> client_;
};

}  // namespace bellwether::agent
