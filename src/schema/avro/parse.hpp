// schema/avro/parse.hpp: parses an Avro schema (SR9).
// Threads: no state.
#pragma once

#include "base/result.hpp"
#include "schema/schema.hpp"

namespace bellwether::schema::avro {

// The caller has checked the size of the source. The error names the place and the cause.
Result<SchemaPtr> parse(const Source& source);

}  // namespace bellwether::schema::avro
