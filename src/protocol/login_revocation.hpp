// protocol/login_revocation.hpp: tells the revocation of a login from that of a token (docs/internals/logins.md, LI10).
// Threads: no state.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include "protocol/command.hpp"

namespace bellwether::command {

// A login belongs to no secret, so its name is stored under this mark, which is access::login_mark as text.
constexpr std::string_view login_mark = "00000000000000000000000000000000";

// No token's name has a colon. The `secrets` of a login's revocation matter only for `drops_others`.
inline bool is_of_login(const Revoke& revocation) {
  return revocation.name.find(':') != std::string_view::npos;
}

}  // namespace bellwether::command
