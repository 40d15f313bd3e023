// agent/tokens.hpp: the tokens of the agent's callers (docs/internals/agent.md, AG6 and AG8).
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "agent/cluster.hpp"
#include "agent/options.hpp"
#include "api/http/response.hpp"
#include "base/expected.hpp"
#include "service/rights.hpp"

namespace bellwether::agent {

// Errors: the file is unreadable, or holds neither a token nor a JWT.
Result<std::string> read_token_file(const std::string& path);

class Tokens {
 public:
  static constexpr std::size_t known_max = 1'024;

  // The arguments outlive the executor's work.
  Tokens(const Options& options, Cluster& cluster)
      : options_(options), cluster_(cluster), default_token_(options.default_token) {}

  // Returns the caller's token, else the default token, else an empty string. Returns nullopt if the caller's cannot be one.
  std::optional<std::string> token_of(const http::Request& request);
  // Returns what the token may do at this host, or the response for its caller. Without --token the grant is null.
  asio::awaitable<tl::expected<service::GrantPtr, http::Response>> grant_of(std::string token);

 private:
  using Clock = std::chrono::steady_clock;
  struct Known {
    service::GrantPtr grant;
    Clock::time_point trusted_until;
  };

  void remember(const std::string& token, Known known);

  const Options& options_;
  Cluster& cluster_;
  std::string default_token_;
  Clock::time_point default_read_again_;
  std::map<std::string, Known> known_;
};

}  // namespace bellwether::agent
