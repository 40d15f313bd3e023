// login/strict_json.hpp: parses the JSON of JWTs, of providers and of the file of --logins.
// Threads: no state.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace bellwether::login {

using Json = nlohmann::json;

// Refuses a repeated field, because two parsers might disagree about its value (RFC 7515, section 4).
// Errors: a clause that begins with a verb, such as "is not a JSON object".
Result<Json> parse_object(std::string_view text);

// Returns null if the object lacks the field.
const Json* field_of(const Json& object, const std::string& name);
// Returns an empty string if the object lacks the field, or if its value is not a string.
std::string text_of(const Json& object, const std::string& name);

// Returns a value that somebody else chose, shortened and escaped for a message. A null pointer gives "missing".
std::string shown(const Json* value);

}  // namespace bellwether::login
