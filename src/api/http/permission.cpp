#include "api/http/permission.hpp"

#include <algorithm>

#include "access/token.hpp"
#include "api/http/limits.hpp"
#include "api/http/query_names.hpp"
#include "base/base64.hpp"
#include "base/percent.hpp"
#include "service/rights.hpp"

namespace bellwether::http {
namespace {

constexpr int wrong_tokens_max = 10;

// An unknown call needs a token, so that a stranger does not learn which calls there are.
access::Right right_for(const Routes& routes, const Request& request) {
  const auto resolved = routes.resolve(request);
  const auto* found = std::get_if<const Route*>(&resolved);
  if (found == nullptr) return access::Right::token;
  const bool is_verbose = (*found)->traits.has_verbose && query_value(target_of(request).query, "verbose");
  return is_verbose ? access::Right::token : (*found)->right;
}

// Load balancers ask these two calls, and many can neither speak TLS nor send a token.
bool is_about_health(const Routes& routes, const Request& request) {
  const auto resolved = routes.resolve(request);
  const auto* found = std::get_if<const Route*>(&resolved);
  return found != nullptr && (*found)->traits.is_probe;
}

// Returns the token of "Bearer TOKEN" or "Basic BASE64(USER:TOKEN)". Some clients send it alone.
std::string token_of_authorization(std::string_view value) {
  const auto blank = value.find(' ');
  if (blank == std::string_view::npos) return std::string(value);
  const auto rest = trimmed(value.substr(blank + 1));
  if (is_same_word(value.substr(0, blank), "bearer")) return std::string(rest);
  const auto pair = is_same_word(value.substr(0, blank), "basic") ? from_base64(rest) : std::nullopt;
  const auto colon = pair ? pair->find(':') : std::string::npos;
  return colon == std::string::npos ? std::string() : pair->substr(colon + 1);
}

Refusal unauthenticated(std::string why, std::string hint) {
  Refusal refusal = refuse(401, ErrorCode::refused, std::move(why), std::move(hint));
  refusal.challenge = "Bearer";
  return refusal;
}

// Returns nullopt while the grant of a JWT still holds.
std::optional<std::string> why_login_is_over(const access::Keyring& keyring, const access::Grant& grant,
                                             std::uint64_t now_ms) {
  if (grant.has_ended(now_ms)) return "the JWT of " + grant.name() + " has expired";
  if (keyring.is_revoked(grant.signer(), grant.name()))
    return access::why_revoked(keyring, grant.signer(), grant.name());
  if (keyring.still_accepts(grant.signer(), grant.name())) return std::nullopt;
  return "the keys or the settings of the identity provider have changed";
}

}  // namespace

// The first that is present counts. Only Consul's clients send a token in the target, where others may log it.
std::string token_of(const Request& request, bool is_of_front_end) {
  if (request.has("authorization")) return token_of_authorization(request.header("authorization"));
  if (request.has("x-consul-token")) return std::string(request.header("x-consul-token"));
  if (!is_of_front_end) return {};
  return percent_decoded(query_value(target_of(request).query, "token").value_or(std::string_view()));
}

Permission::Permission(const Routes& routes, std::shared_ptr<const access::Keyring> keyring,
                       const transport::Standing& standing)
    : routes_(routes),
      keyring_(std::move(keyring)),
      is_plain_(standing.kind == transport::Standing::Kind::plain),
      plain_from_(standing.plain_from),
      is_logged_in_(standing.is_known()),
      login_secret_(standing.secret) {
  if (standing.grant) grant_ = std::make_shared<const access::Grant>(*standing.grant);
}

std::optional<Refusal> Permission::refuse(const Request& request, std::optional<access::Right> of_front_end,
                                          std::uint64_t now_ms, const access::Authenticated* verified) {
  ends_ms_.reset();
  if (!keyring_ || (is_logged_in_ && !grant_ && plain_from_.empty())) return std::nullopt;
  const bool is_of_front_end = of_front_end.has_value();
  const access::Right right = is_of_front_end ? *of_front_end : right_for(routes_, request);
  if (!plain_from_.empty()) {
    if (right != access::Right::none) look_at_plain(token_of(request, is_of_front_end));
    return std::nullopt;
  }
  if (right == access::Right::none && (!is_plain_ || is_about_health(routes_, request))) return std::nullopt;
  if (is_plain_) {
    note_exposure(token_of(request, is_of_front_end));
    Refusal refusal = http::refuse(
        403, ErrorCode::refused, "this cluster requires TLS and authentication",
        "pass --token FILE, or use https with a token; bellwetherctl authority prints the CA certificate");
    refusal.ends_connection = true;
    refusal.client_lacks = access::MissingCredential::tls();
    return refusal;
  }
  auto refusal = is_logged_in_ ? judge_login() : judge(token_of(request, is_of_front_end), now_ms, verified);
  if (refusal) {
    refusal->ends_connection = wrong_tokens_ >= wrong_tokens_max;
    return refusal;
  }
  ends_ms_ = grant_->ends_ms();
  const auto why = service::refuse(grant_, right);
  return why ? std::optional(http::refuse(403, why->code, why->message, why->hint)) : std::nullopt;
}

// The listener closes the connection of a revoked name, but a request that was waiting to know it goes on for a moment.
std::optional<Refusal> Permission::judge_login() const {
  if (!login_secret_ || !keyring_->is_revoked(*login_secret_, grant_->name())) return std::nullopt;
  Refusal refusal =
      http::refuse(401, ErrorCode::refused, access::why_revoked(*keyring_, *login_secret_, grant_->name()));
  refusal.is_about_jwt = grant_->is_login();
  refusal.client_lacks = access::MissingCredential{};
  return refusal;
}

std::optional<Refusal> Permission::judge(std::string token, std::uint64_t now_ms,
                                         const access::Authenticated* verified) {
  if (token.empty())
    return refuse_token(token, failure(std::errc::permission_denied, "this needs a token").error());
  const std::optional<access::Authenticated> known =
      verified != nullptr ? *verified : access::authenticate_at_once(*keyring_, token, now_ms);
  if (!known) {
    unverified_ = std::move(token);
    return http::refuse(503, ErrorCode::retry, "the JWT has not been verified yet");
  }
  if (!*known) return refuse_token(token, known->error());
  const std::shared_ptr<const access::Grant>& grant = **known;
  // A key or a name may have been withdrawn before the request resumed. The listener has missed this connection then.
  if (const auto why = verified != nullptr ? why_login_is_over(*keyring_, *grant, now_ms) : std::nullopt)
    return refuse_token(token, access::deferral(*why).error());
  wrong_tokens_ = 0;
  if (std::exchange(grant_, grant) != grant) principal_ = transport::RecentLogins::Principal::of(*grant_);
  return std::nullopt;
}

// A deferral says nothing about the JWT, so the client is neither counted nor listed as refused (LI7).
Refusal Permission::refuse_token(std::string_view token, const Error& error) {
  if (access::is_deferred(error)) return http::refuse(503, ErrorCode::retry, error.what);
  if (!token.empty() && error.code != std::errc::timed_out) ++wrong_tokens_;
  const bool is_jwt = access::is_jwt(token);
  Refusal refusal = unauthenticated(
      error.what, is_jwt ? "docs/logins.md explains each check"
                         : "send one as Authorization: Bearer TOKEN; bellwetherctl token makes one");
  refusal.is_about_jwt = is_jwt;
  refusal.client_lacks = access::what_client_lacks(token, error);
  return refusal;
}

// Such a request may do everything, with a token or without one.
void Permission::look_at_plain(std::string_view token) {
  if (!std::exchange(is_noted_, true)) principal_ = {{}, plain_from_, {}};
  if (token.empty() || token == plain_token_) return;
  plain_token_ = token;
  note_exposure(token);
}

void Permission::note_exposure(std::string_view token) {
  if (!token.empty() && access::is_worth_stealing(*keyring_, token))
    exposed_ = access::is_jwt(token) ? Exposed::jwt : Exposed::token;
}

Refusal Permission::dismissal(std::uint64_t now_ms) const {
  const auto why =
      grant_ && grant_->is_login() ? why_login_is_over(*keyring_, *grant_, now_ms) : std::nullopt;
  if (!why)
    return http::refuse(401, ErrorCode::refused, "the token was revoked or has expired", "use a new token");
  Refusal refusal = unauthenticated(*why, "log in again");
  refusal.is_about_jwt = true;
  return refusal;
}

std::size_t Permission::head_bytes_max() const {
  if (knows_client()) return limits::head_bytes_max;
  return accepts_jwts() ? limits::login_head_bytes_max : limits::stranger_head_bytes_max;
}

}  // namespace bellwether::http
