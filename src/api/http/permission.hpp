// api/http/permission.hpp: whether a closed node does what a request asks for. It is judged by the head of the request, so that a
// stranger's body is never read.
// Errors:  a Refusal: 401 without a valid token, 403 without TLS or without the right that the call needs, 503 if
//          a JWT cannot be verified at the moment.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "access/authentication.hpp"
#include "api/http/exposure_log.hpp"
#include "api/http/request.hpp"
#include "api/http/routes.hpp"
#include "transport/recent_logins.hpp"
#include "transport/standing.hpp"

namespace bellwether::http {

// Returns the token that the request carries, or an empty string.
std::string token_of(const Request& request, bool is_of_front_end);

class Permission {
 public:
  // `keyring` is null on an open node, which does everything for everybody.
  Permission(const Routes& routes, std::shared_ptr<const access::Keyring> keyring,
             const transport::Standing& standing);

  // `of_front_end`: what the call needs if it belongs to a front end, which looks at the grant by itself; else nullopt.
  // `verified` is the result for the JWT that take_unverified() has returned for this request.
  std::optional<Refusal> refuse(const Request& request, std::optional<access::Right> of_front_end,
                                std::uint64_t now_ms, const access::Authenticated* verified = nullptr);
  // Returns whether the last refusal is only provisional, because the request's JWT has not been verified yet.
  bool has_unverified() const { return !unverified_.empty(); }
  std::string take_unverified() { return std::exchange(unverified_, {}); }
  // Returns why a request that was waiting has lost its permission.
  Refusal dismissal(std::uint64_t now_ms) const;

  const std::shared_ptr<const access::Keyring>& keyring() const { return keyring_; }
  bool accepts_jwts() const { return keyring_ && keyring_->logins(); }
  std::size_t head_bytes_max() const;
  // Returns when the last request loses its permission. A call that needs no token does not end with an earlier one.
  std::optional<std::uint64_t> ends_ms() const { return ends_ms_; }

  // The grant of whoever sent the last request that was not refused. Null: everything is allowed.
  const std::shared_ptr<const access::Grant>& grant() const { return grant_; }
  // Whether this node does not know yet if the token that the client has shown was revoked.
  bool may_be_revoked() const { return grant_ && !keyring_->knows_revoked(); }
  // Whether the client has shown that it may do something.
  bool knows_client() const { return !keyring_ || is_logged_in_ || grant_; }
  // Returns whoever the last request has shown to be there, once for each token.
  std::optional<transport::RecentLogins::Principal> take_principal() {
    return std::exchange(principal_, std::nullopt);
  }
  // Returns once what the connection has sent without TLS: anybody on the way may have read it.
  std::optional<Exposed> take_exposed_token() { return std::exchange(exposed_, std::nullopt); }

 private:
  std::optional<Refusal> judge_login() const;
  std::optional<Refusal> judge(std::string token, std::uint64_t now_ms,
                               const access::Authenticated* verified);
  Refusal refuse_token(std::string_view token, const Error& error);
  void note_exposure(std::string_view token);
  void look_at_plain(std::string_view token);

  const Routes& routes_;
  std::shared_ptr<const access::Keyring> keyring_;
  const bool is_plain_;
  const std::string plain_from_;                    // not empty: this node serves those without TLS as well
  const bool is_logged_in_;                         // by a line in front of the first request
  const std::optional<access::Mark> login_secret_;  // of that line's token
  std::string plain_token_;                         // the last one without TLS
  std::shared_ptr<const access::Grant> grant_;
  std::optional<transport::RecentLogins::Principal> principal_;
  std::optional<std::uint64_t> ends_ms_;
  std::string unverified_;
  int wrong_tokens_ = 0;  // in a row
  std::optional<Exposed> exposed_;
  bool is_noted_ = false;  // that somebody speaks without TLS
};

}  // namespace bellwether::http
