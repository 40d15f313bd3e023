// api/consul/check_url.hpp: the loose forms of a check's URL or address that Consul accepts.
// Threads: no state.
#pragma once

#include "api/catalog/service.hpp"

namespace bellwether::consul {

// Rewrites the target into the plain form that every release can run. A missing host is localhost, the scheme is in
// lower case, and spaces in the path are encoded. A user and a password become the header Authorization, so the
// check's output never shows them.
void normalize_target(catalog::Check& check);

}  // namespace bellwether::consul
