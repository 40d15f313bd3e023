// base/size_text.hpp: writes sizes and durations for people.
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <string>

namespace bellwether {

// Returns the number with its unit, and with one decimal below ten.
std::string with_unit(double value, const char* unit);
// Returns a text such as "1.2 GiB".
std::string size_in_words(std::uint64_t bytes);
// Returns a text such as "0.4 s", "3 min" or "2 days".
std::string duration_in_words(std::uint64_t ms);

}  // namespace bellwether
