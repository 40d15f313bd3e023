// ctl/schemas/connections.hpp: blocking calls to a schema registry, on a connection that is kept between them.
// Errors:  a call is retried until the timeout, as long as a retry could help.
// Threads: one.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "ctl/schemas/registry_call.hpp"

namespace bellwether::ctl {

// The calls go to any member, and pass over a server that has no registry, such as an agent.
RegistryCall connect_to_cluster(std::vector<std::string> members, std::chrono::milliseconds timeout);

// The error does not repeat the text, which may have a password.
Result<transport::Url> parse_registry_url(std::string_view text);

// `credentials` is USER:PASSWORD for Basic authentication, or empty.
RegistryCall connect_to_registry(transport::Url url, std::string_view credentials,
                                 std::chrono::milliseconds timeout);

}  // namespace bellwether::ctl
