// ctl/access/login_relay.hpp: posts to /v1/login, where a member relays the request to the identity provider (LI17).
// Errors:  permission_denied if a retry would not help.
// Threads: no state. The call blocks.
#pragma once

#include <chrono>
#include <nlohmann/json_fwd.hpp>

#include "ctl/access/saved_login.hpp"

namespace bellwether::ctl {

// Asks the login's members in turn, and returns the response. Any tokens in the response are put into `login`.
Result<nlohmann::json> relay_to_provider(SavedLogin& login, nlohmann::json fields,
                                         std::chrono::milliseconds timeout);

}  // namespace bellwether::ctl
