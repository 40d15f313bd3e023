// agent/tokens.hpp: the tokens of the agent's callers (docs/internals/agent.md, AG6 and AG8).
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <chrono>
#include <cstddef>
#include <expected>
#include <map>
#include <optional>
#include <string>

#include "agent/cluster.hpp"
#include "agent/former_tokens.hpp"
#include "agent/options.hpp"
#include "api/http/response.hpp"
#include "service/rights.hpp"

namespace bellwether::agent {

// Errors: the file is unreadable, or holds neither a token nor a JWT.
Result<std::string> read_token_file(const std::string& path);

class Tokens {
 public:
  static constexpr std::size_t known_max = 1'024;

  // The arguments outlive the executor's work.
  Tokens(const Options& options, Cluster& cluster, service::WorkService& workers);

  // Reads the files of both tokens again. A file that is missing or half written changes nothing.
  void read_files();
  // Each of these two runs for ever. The first reads the files, and the second forgets former tokens that are
  // of no use.
  asio::awaitable<void> watch_files();
  asio::awaitable<void> watch_former_tokens();

  // Returns the caller's token, or an empty string. Returns nullopt if the caller's cannot be one.
  std::optional<std::string> token_of(const http::Request& request) const;
  const std::string& default_token() const { return default_token_; }
  FormerTokens& former() { return former_; }
  // Returns what the token may do at this host, or the response for its caller. Without --token the grant is null.
  asio::awaitable<std::expected<service::GrantPtr, http::Response>> grant_of(std::string token);

 private:
  using Clock = std::chrono::steady_clock;
  struct Known {
    service::GrantPtr grant;
    Clock::time_point trusted_until;
  };

  asio::awaitable<std::string> name_of(std::string token);
  asio::awaitable<bool> is_refused(std::string token);
  void remember(const std::string& token, Known known);

  const Options& options_;
  Cluster& cluster_;
  std::string default_token_;
  const bool is_default_in_regular_file_;
  FormerTokens former_;
  std::map<std::string, Known> known_;
};

}  // namespace bellwether::agent
