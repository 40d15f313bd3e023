// schema/protobuf/parse.hpp: parses a Protobuf file, as text or as a descriptor in base64 (SR10).
// Threads: no state.
#pragma once

#include "base/result.hpp"
#include "schema/schema.hpp"

namespace bellwether::schema::protobuf {

// The caller has checked the size of the source. The error names the place and the cause.
Result<SchemaPtr> parse(const Source& source);

}  // namespace bellwether::schema::protobuf
