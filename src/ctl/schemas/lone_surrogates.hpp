// ctl/schemas/lone_surrogates.hpp: makes the response of a registry in Java readable if a string in it has half of a
// surrogate pair, which UTF-8 cannot hold and the JSON parser refuses.
// Threads: no state.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace bellwether::ctl {

// Returns the JSON with each lone surrogate turned into six characters such as \ud800, or nullopt if it has none. In a
// schema, such a character can stand only in a string or a comment, where that escape means the same.
std::optional<std::string> escape_lone_surrogates(std::string_view json);

}  // namespace bellwether::ctl
