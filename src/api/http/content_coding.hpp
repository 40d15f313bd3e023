// api/http/content_coding.hpp: whether bodies go and come compressed, by the headers Accept-Encoding and Content-Encoding.
// Source:  RFC 9110, sections 8.4 and 12.5.3.
// Errors:  a coding that is not spoken here, 415.
// Threads: no state.
#pragma once

#include <string_view>
#include <variant>

#include "api/http/request.hpp"

namespace bellwether::http {

bool wants_gzip(std::string_view accept_encoding);  // and no answer as it is rather than that

enum class Coding { none, gzip };
std::variant<Coding, Refusal> coding_of(const Request& request);

}  // namespace bellwether::http
