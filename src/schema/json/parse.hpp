// schema/json/parse.hpp: parses a JSON Schema (SR11).
// Threads: no state.
#pragma once

#include "base/result.hpp"
#include "schema/schema.hpp"

namespace bellwether::schema::json {

// The caller has checked the size of the source. The error names the place and the cause.
Result<SchemaPtr> parse(const Source& source);

}  // namespace bellwether::schema::json
