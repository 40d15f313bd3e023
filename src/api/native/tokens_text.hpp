// api/native/tokens_text.hpp: which tokens were in use of late, as GET /v1/tokens answers it.
// Threads: no state.
#pragma once

#include <string>
#include <vector>

#include "access/keyring.hpp"
#include "service/service.hpp"

namespace bellwether::http {

std::string json_of(const std::vector<service::Service::TokenInUse>& tokens, const access::Keyring* keyring);
// Returns what the grant allows. A null grant allows everything.
std::string permissions_json(const service::GrantPtr& grant);

}  // namespace bellwether::http
