// base/printable.hpp: escapes untrusted bytes, so that they are safe to show on one line of a terminal.
#pragma once

#include <string>
#include <string_view>

namespace bellwether {

// A line break becomes \n; other control characters and bytes that are not UTF-8 become \xNN.
std::string printable(std::string_view bytes);
void append_printable(std::string& line, std::string_view bytes);

}  // namespace bellwether
