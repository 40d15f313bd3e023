// ctl/access/login_renewal.hpp: lets a command use the saved login of its cluster, and refreshes the JWT (LI17).
// Threads: a refresh has a thread of its own, so that a slow provider does not hold up the renewal of a lock.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "base/result.hpp"

namespace bellwether::ctl {

using Warn = void (*)(const std::string& text);

// Does nothing if the program has a token or a secret. Destroying the result waits for a refresh in flight.
// Errors: the JWT has expired, and cannot be refreshed.
Result<std::shared_ptr<void>> use_saved_login(const std::vector<std::string>& members,
                                              std::chrono::milliseconds timeout, Warn warn);

}  // namespace bellwether::ctl
