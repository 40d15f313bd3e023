// schema/json_spelling.hpp: scans JSON text for what the library's parser refuses or forgets.
// Cost:    linear in the text, and without recursion, so the limits need not have been checked.
// Threads: no state.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "schema/outline.hpp"

namespace bellwether::schema {

// Java's parsers accept comments and lone surrogates. Returns the text with blanks in the place of the former, and
// U+FFFD in the place of the latter.
std::string as_standard_json(std::string_view text);

// Returns a digest of the order of the keys within each object, apart from the `ignored` ones.
Digest digest_of_key_order(std::string_view json, std::span<const std::string_view> ignored);

}  // namespace bellwether::schema
