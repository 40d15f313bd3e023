// base/utc_text.hpp: writes a point in time as a date and a time of day in UTC.
// Threads: no state.
#pragma once

#include <cstdint>
#include <string>

namespace bellwether {

// `time_ms` counts from 1970. `format` is that of strftime(), and has to give fewer than 64 characters.
std::string utc_text(std::uint64_t time_ms, const char* format);

}  // namespace bellwether
