// schema/json/object_rules.hpp: compares what one node of the reader and the parts of the writer say about
// properties (SR11).
#pragma once

#include "schema/json/comparison.hpp"

namespace bellwether::schema::json {

Problems check_object(Comparison& comparison, const Conjunction& writer, const Node& reader);

// Returns true if no object satisfies the writer, because a required property can have no value.
bool requires_impossible_property(Comparison& comparison, const Conjunction& writer);

}  // namespace bellwether::schema::json
