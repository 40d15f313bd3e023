// api/http/cross_site.hpp: refuses what a web page from elsewhere makes its visitor's browser ask: the port takes no password,
// and a browser on this machine reaches it. Programs are let through, whatever they send.
// Source:  Fetch Metadata (Sec-Fetch-Site) and RFC 6454 (Origin); against DNS rebinding, the name in Host (RFC 9110).
// Errors:  a Refusal with 403.
// Threads: no state.
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "api/http/request.hpp"

namespace bellwether::http {

// Whether a browser sent the request, for a person or for a page, as far as can be told.
bool is_of_a_browser(const Request& request);

// Whether this node, or another member, goes by that name. Asked for names alone: whoever says an address means it.
using IsOwnName = std::function<bool(std::string_view host)>;

std::optional<Refusal> refuse_from_elsewhere(const Request& request, const IsOwnName& is_own_name);

}  // namespace bellwether::http
