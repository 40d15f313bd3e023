// schema/json/keyword_rules.hpp: compares the own keywords of one node of the reader with the parts of the
// writer (SR11).
#pragma once

#include "schema/json/comparison.hpp"

namespace bellwether::schema::json {

// The writer's unions are disregarded. If the reader is `false`, the result is empty only if the writer
// allows no value either.
Problems check_keywords(Comparison& comparison, const Conjunction& writer, const Node& reader);

}  // namespace bellwether::schema::json
