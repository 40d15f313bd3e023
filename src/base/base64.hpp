// base/base64.hpp: bytes as text for JSON, with the usual alphabet and padding.
// Source:  RFC 4648, sections 4 and 5.
// Threads: no state.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace bellwether {

std::string to_base64(std::string_view bytes);
// Returns nullopt if the text is no base64. Line breaks in it are passed over, as programs add them to long texts.
std::optional<std::string> from_base64(std::string_view text);
// Decodes the form that JWTs use. Returns nullopt for any other alphabet, and for padding (RFC 7515, section 2).
std::optional<std::string> from_base64url(std::string_view text);

}  // namespace bellwether
