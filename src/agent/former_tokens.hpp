// agent/former_tokens.hpp: the tokens that the file of --default-token has held since the agent's start
// (docs/internals/agent.md, AG6). A session belongs to the name that has opened it, so a former token goes on
// serving the calls that name one of its sessions, and no others. The tokens stay in memory.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/http/response.hpp"
#include "client/http_call.hpp"
#include "protocol/session.hpp"
#include "service/work_service.hpp"

namespace bellwether::agent {

// Returns the session that the call renews or destroys, or with which it acquires or releases a key.
std::optional<SessionId> session_in_target(const client::HttpCall& call);
// Returns the first session that the operations in the body of /v1/txn use.
std::optional<SessionId> session_in_transaction(std::string_view body);

class FormerTokens {
 public:
  static constexpr std::size_t tokens_max = 64;
  static constexpr std::size_t remembered_sessions_max = 4'096;

  // Returns an empty string if the token's name cannot be found out at present.
  using NameOf = std::function<asio::awaitable<std::string>(std::string token)>;
  using IsRefused = std::function<asio::awaitable<bool>(std::string token)>;
  // Forwards the call with this token.
  using Send = std::function<asio::awaitable<http::Response>(client::HttpCall call)>;

  FormerTokens(service::WorkService& workers, NameOf name_of)
      : workers_(workers), name_of_(std::move(name_of)) {}

  bool is_empty() const { return tokens_.empty(); }
  void add(std::string token);
  // Forgets each token whose name a later one has, including the present token.
  asio::awaitable<void> forget_superseded(std::string present);
  // Forgets the revoked and expired tokens. Only those that have got a 403 or have no name are checked,
  // because the members would list an unused token as in use.
  asio::awaitable<void> forget_refused(IsRefused is_refused);
  // Sends a call that has the present default token, or sends it with the former token that its session
  // needs.
  asio::awaitable<http::Response> forward(client::HttpCall call, Send send);

 private:
  struct Former {
    std::string token;
    std::string name = {};
    bool needs_check = false;
  };
  using FormerPtr = std::shared_ptr<Former>;

  FormerPtr known_owner(const std::optional<SessionId>& session) const;
  asio::awaitable<std::optional<SessionId>> search_transaction(std::string body);

  service::WorkService& workers_;
  const NameOf name_of_;
  // The newest token comes first.
  std::vector<FormerPtr> tokens_;
  // This map only saves round trips, because a member tells whose a session is.
  std::map<SessionId, std::weak_ptr<Former>> owners_;
};

}  // namespace bellwether::agent
