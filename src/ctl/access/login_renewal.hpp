// ctl/access/login_renewal.hpp: lets a command use the saved login of its cluster, and refreshes the JWT (LI17).
// Threads: a refresh has a thread of its own, so that a slow provider does not hold up the renewal of a lock.
#pragma once

#include <memory>

#include "base/result.hpp"
#include "ctl/options.hpp"

namespace bellwether::ctl {

// Does nothing if the command has a token or a secret. Destroying the result waits for a refresh in flight.
// Errors: the JWT has expired, and cannot be refreshed.
Result<std::shared_ptr<void>> use_saved_login(const Options& options);

}  // namespace bellwether::ctl
