// access/authentication.hpp: turns a token or a JWT into a grant, for every protocol. Each call checks the grant's end
// and the revocations that this node knows (docs/internals/logins.md, LI8).
// Errors:  the text names the failed check, and never repeats the token. The code is timed_out if the token has
//          expired. See also is_deferred().
// Threads: the I/O thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "access/keyring.hpp"
#include "access/login_name.hpp"
#include "access/logins.hpp"
#include "access/missing_credential.hpp"

namespace bellwether::access {

// Returns nullopt for a JWT that has to be verified first, which the next function does. The same token gives the same
// pointer for as long as the node remembers it.
std::optional<Authenticated> authenticate_at_once(const Keyring& keyring, std::string_view token,
                                                  std::uint64_t now_ms);
// Calls `done` once, at once or within about 5 s, unless the node stops first.
void authenticate(const std::shared_ptr<const Keyring>& keyring, std::string_view token,
                  OnAuthenticated done);

// A deferral says nothing about the JWT: the node lacks the provider's keys, or is overloaded. The front end has to
// make its client retry, because some clients give up after a refusal (LI7).
inline std::unexpected<Error> deferral(std::string why) {
  return failure(std::errc::resource_unavailable_try_again, std::move(why));
}
inline bool is_deferred(const Error& error) {
  return error.code == std::errc::resource_unavailable_try_again;
}

MissingCredential what_client_lacks(std::string_view token, const Error& error);

// Returns whether a token that came without TLS deserves a warning. A JWT is not verified for this purpose.
bool is_worth_stealing(const Keyring& keyring, std::string_view token);

}  // namespace bellwether::access
