// base/json_text.hpp: text as a JSON string, for the messages themselves: nlohmann's takes as long for one as all the
// rest of a reader's way together. Byte for byte what nlohmann writes (a test compares them).
// Source:  RFC 8259 section 7 (what is escaped).
// Threads: no state.
#pragma once

#include <string>
#include <string_view>

namespace bellwether {

// Adds `text` with its quotes to `out`. False: it is no UTF-8, and `out` is as before.
[[nodiscard]] bool append_json_text(std::string& out, std::string_view text);

// Returns the string without its quotes. Each byte that is not UTF-8 becomes U+FFFD.
std::string json_escaped(std::string_view bytes);

}  // namespace bellwether
