// settings/suggestion.hpp: what was meant by a name that nobody knows.
// Threads: no state.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace bellwether::settings {

// The known name that is closest to the typed one; empty if none is so close that it can be a mistake in typing.
std::string nearest(std::string_view typed, const std::vector<std::string>& known);

// Returns the name that has replaced a removed command or flag, without dashes, or else an empty text.
std::string_view successor_of(std::string_view typed);

// Returns " (did you mean STATUS?)" for a command or a flag, or an empty text. A successor beats a name that is
// merely close: `logs` meant `topics`, and not `locks`.
std::string did_you_mean(std::string_view typed, const std::vector<std::string>& known);

}  // namespace bellwether::settings
