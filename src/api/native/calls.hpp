// api/native/calls.hpp: the table of this program's own calls, and which of them a request is, by its method and path.
// Threads: no state.
#pragma once

#include <span>
#include <string_view>

#include "api/http/routes.hpp"

namespace bellwether::http {

// Returns all calls. HEAD goes beside GET, PUT beside POST, and OPTIONS beside all of them.
std::span<const Route> routes();

// Returns the server's view of that table.
const Routes& native_routes();

// Front ends serve some calls of our own API, because they have the data. Their other calls take any input.
const CallInput& hosted_input(Method method, std::string_view path);

}  // namespace bellwether::http
