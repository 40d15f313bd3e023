// schema/json/text.hpp: reads and minifies JSON text. The nesting is checked before the library sees the text
// (SR12).
// Threads: no state.
#pragma once

#include <string>
#include <string_view>

#include "base/result.hpp"
#include "schema/json/value.hpp"
#include "schema/schema.hpp"

namespace bellwether::schema::json {

// The name is that of an import, or empty. If an object repeats a key, the last member counts, as in the
// clients' parsers.
Result<Document> read_document(std::string_view text, std::string_view name);

// Removes the blanks between the tokens of a text that read_document() has accepted. Everything else stays as
// it was sent.
std::string minified(std::string_view text);

// Checks that a message is JSON within the limits of a decoded value, and minifies it.
Decoded decode_message(std::string_view payload);

}  // namespace bellwether::schema::json
