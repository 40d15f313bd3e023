// ctl/access/jwt_view.hpp: shows the claims of a JWT to its owner. Nothing is verified.
// Threads: no state.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace bellwether::ctl {

// Returns nullopt if the payload is not a JSON object in base64url.
std::optional<std::string> describe_jwt(std::string_view jwt, std::uint64_t now_ms);

// Returns for how long a JWT that has just been issued is valid. With `iat`, this machine's clock does not matter.
std::uint64_t lifetime_ms_of(std::string_view jwt, std::uint64_t now_ms);

}  // namespace bellwether::ctl
