// schema/avro/defaults.hpp: checks that the defaults of fields fit their types. The rules are those of Java's parser, which
// takes any string for an enum or a fixed, so that no schema of a Java producer is refused.
// Cost:    one WalkBudget for the whole schema, since unions and the defaults of nested records multiply the work.
#pragma once

#include <memory>
#include <nlohmann/json_fwd.hpp>

#include "base/result.hpp"
#include "schema/avro/types.hpp"

namespace bellwether::schema::avro {

// Returns a copy of a field's default. A float's or double's default such as "1.5" becomes a number, as in Java.
std::shared_ptr<const nlohmann::json> default_of(const nlohmann::json& value, const Type& type);

// Imported types are not checked. All records must be complete, because a default may belong to a record that encloses its field.
Result<void> check_defaults(const TypeGraph& graph);

}  // namespace bellwether::schema::avro
