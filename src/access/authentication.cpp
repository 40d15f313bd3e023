#include "access/authentication.hpp"

#include "access/token.hpp"
#include "base/wall_clock.hpp"

namespace bellwether::access {
namespace {

Authenticated check_own_token(const Keyring& keyring, std::string_view token, std::uint64_t now_ms) {
  auto grant = keyring.grant_of(token);
  if (!grant && keyring.logins() && !mark_in(token))
    grant.error().what += ", and it is not a JWT either; a provider's opaque access tokens are not supported";
  if (grant && keyring.refuses_as_expired(**grant, now_ms))
    return failure(std::errc::timed_out, "the token of " + (*grant)->name() + " has expired");
  return grant;
}

// JWTs expire all the time, so the keyring does not report that to the operator.
Authenticated check_login(const Keyring& keyring, std::shared_ptr<const Grant> grant, std::uint64_t now_ms) {
  if (grant->has_ended(now_ms))
    return failure(std::errc::timed_out, "the JWT of " + grant->name() + " has expired");
  if (keyring.is_revoked(grant->signer(), grant->name()))
    return failure(std::errc::permission_denied, why_revoked(keyring, grant->signer(), grant->name()));
  return grant;
}

// Only the refusal of a JWT with a valid signature begins with one of these texts, so nobody can invent names.
std::string login_named_in(std::string_view why) {
  for (const std::string_view start :
       {"no rule matches the JWT of ", "too many rules match the JWT of ", "the login of "}) {
    if (why.starts_with(start))
      return std::string(why.substr(start.size(), why.find(' ', start.size()) - start.size()));
  }
  return {};
}

}  // namespace

std::optional<Authenticated> authenticate_at_once(const Keyring& keyring, std::string_view token,
                                                  std::uint64_t now_ms) {
  if (!is_jwt(token)) return check_own_token(keyring, token, now_ms);
  const std::shared_ptr<Logins> logins = keyring.logins();
  if (!logins)
    return failure(std::errc::permission_denied,
                   "the token is a JWT, but this node was started without --logins");
  if (token.size() > jwt_bytes_max) {
    return failure(std::errc::invalid_argument, "the JWT has " + std::to_string(token.size()) +
                                                    " bytes, and the limit is " +
                                                    std::to_string(jwt_bytes_max) +
                                                    "; have the provider leave out groups or other claims");
  }
  auto grant = logins->recall(token);
  if (!grant) return std::nullopt;
  return check_login(keyring, std::move(grant), now_ms);
}

void authenticate(const std::shared_ptr<const Keyring>& keyring, std::string_view token,
                  OnAuthenticated done) {
  if (auto known = authenticate_at_once(*keyring, token, wall_clock_ms())) return done(*std::move(known));
  keyring->logins()->verify(std::string(token), [keyring, done = std::move(done)](Authenticated verified) {
    if (!verified) return done(std::move(verified));
    done(check_login(*keyring, *std::move(verified), wall_clock_ms()));
  });
}

MissingCredential what_client_lacks(std::string_view token, const Error& error) {
  if (!is_jwt(token)) return {};
  return {.failed_check = error.what, .login = login_named_in(error.what)};
}

bool is_worth_stealing(const Keyring& keyring, std::string_view token) {
  return is_jwt(token) ? keyring.logins() != nullptr : check_token(keyring, token).has_value();
}

}  // namespace bellwether::access
