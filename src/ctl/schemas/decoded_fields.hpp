// ctl/schemas/decoded_fields.hpp: the fields `key_decoded` and `decoded`, which `tail --json --decode` adds to a message's
// line, and which `import` ignores (SR16).
// Cost:    one pass over the line, at any depth of nesting.
// Threads: no state.
#pragma once

#include <string>
#include <string_view>

namespace bellwether::ctl {

// `text` ends with the message's line and its line break. An empty JSON text adds no field.
void add_decoded_fields(std::string& text, std::string_view key_json, std::string_view value_json);

// Removes the two fields before the line is parsed, because they may exceed the bounds of a message's line. A line
// whose brackets or quotes do not match stays invalid.
void remove_decoded_fields(std::string& line);

}  // namespace bellwether::ctl
