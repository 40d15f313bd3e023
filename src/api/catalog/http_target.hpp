// api/catalog/http_target.hpp: what the URL of a check says, and the request that the check sends.
// Errors:  a text for the client that has named the URL.
// Threads: no state.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "api/catalog/service.hpp"
#include "transport/url.hpp"

namespace bellwether::catalog {

std::expected<transport::Url, std::string> http_target_in(std::string_view url);

// Returns why the check cannot run, or an empty text.
std::string why_not_possible(const Check& check);

// Returns the bytes of the check's request. The check is possible.
std::string http_request_of(const Check& check);

// Returns the check that follows a redirect with this status and Location header (RFC 9110, section 15.4).
Check redirected(Check check, int status, std::string_view location);

}  // namespace bellwether::catalog
