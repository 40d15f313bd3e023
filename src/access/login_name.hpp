// access/login_name.hpp: recognises JWTs, and names their clients as LABEL:VALUE (docs/internals/logins.md, LI4).
// Threads: no state.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "access/fingerprint.hpp"

namespace bellwether::access {

constexpr std::size_t jwt_bytes_max = 14UL * 1024;
constexpr std::size_t label_bytes_max = 12;
// A login belongs to no secret, so it is revoked under this mark of zeros (LI10).
constexpr Fingerprint login_mark{};

// A JWT begins with the base64url form of `{"` and a letter.
constexpr bool is_jwt(std::string_view token) { return token.starts_with("eyJ"); }

// Converts a claim such as `exp`, which may be any number of seconds (RFC 7519, section 2).
constexpr std::uint64_t jwt_time_ms(double seconds) {
  constexpr double end_of_year_9999_s = 253'402'300'799;
  return static_cast<std::uint64_t>(std::clamp(seconds, 0.0, end_of_year_9999_s) * 1000);
}

// No token's name has a colon, so the two kinds of names never collide.
constexpr bool is_login_name(std::string_view name) { return name.find(':') != std::string_view::npos; }

bool is_label(std::string_view text);

// Returns LABEL:VALUE at its full length. Bytes of the value other than letters, digits and ._-@: become %XX.
std::string whole_login_name(std::string_view label, std::string_view value);
// A name above 64 bytes becomes its first 31 bytes, a tilde and its fingerprint.
std::string shortened_login_name(std::string_view whole);

// Returns the name that a person means, who may type it as the cluster shows it, at its full length, or with the
// claim's own bytes. Returns nullopt if the text does not have the form LABEL:VALUE.
std::optional<std::string> as_login_name(std::string_view typed);

}  // namespace bellwether::access
