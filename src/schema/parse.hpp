// schema/parse.hpp: parses a schema of any format.
// Threads: no state.
#pragma once

#include <string_view>

#include "base/result.hpp"
#include "schema/schema.hpp"

namespace bellwether::schema {

// The error names the place and the cause. The limits are checked before a library sees the text (SR12).
Result<SchemaPtr> parse(const Source& source);

// Decodes a value of the format JSON, for which the schema is not needed.
Decoded decode_json(std::string_view payload);

}  // namespace bellwether::schema
