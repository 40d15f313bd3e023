// api/http/admitted_bytes.hpp: how much memory a request has to be admitted for (docs/internals/backpressure.md).
// Threads: no state.
#pragma once

#include <cstddef>

#include "api/http/request.hpp"
#include "api/http/routes.hpp"

namespace bellwether::http {

// Returns how many bytes a body of this length is expected to have once it is decompressed.
std::size_t decompressed_estimate(const Request& request, std::size_t body_bytes);

// Returns the expected size of a large write, or 0 for a request that needs no admission (KA14).
std::size_t bytes_to_admit(const Routes& routes, const Request& head, bool is_of_front_end,
                           bool has_own_admission);

}  // namespace bellwether::http
