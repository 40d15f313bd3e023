// ctl/schemas/registry_call.hpp: one HTTP request to a schema registry, which is either this cluster or another server.
#pragma once

#include <functional>

#include "base/result.hpp"
#include "client/http_call.hpp"

namespace bellwether::ctl {

// Returns the response, whatever its status, or an error if the server stays unavailable. The request may be sent
// several times, so it has to be idempotent.
using RegistryCall = std::function<Result<transport::HttpResponse>(const client::HttpCall&)>;

}  // namespace bellwether::ctl
