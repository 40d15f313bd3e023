// schema/avro/type_parser.hpp: builds the graph of types from the JSON of a schema and of its imports.
// Source:  the Avro specification 1.12, "Schema Declaration". Where Java's parser accepts more, so does this one, except
//          for names that are used before their definition. Comments and invalid names need a lenient parse.
// Cost:    the parser never follows a name, so its depth is that of the JSON.
#pragma once

#include <memory>

#include "base/result.hpp"
#include "schema/avro/types.hpp"
#include "schema/schema.hpp"

namespace bellwether::schema::avro {

// The defaults are not checked yet.
Result<std::unique_ptr<const TypeGraph>> parse_types(const Source& source);

}  // namespace bellwether::schema::avro
