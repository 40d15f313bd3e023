// schema/avro/resolution.hpp: decides whether a reader can read all that a writer may write (SR8, SR9).
// Source:  the Avro specification 1.12, "Schema Resolution" and "Aliases".
// Cost:    one WalkBudget. Each pair of named types is normally compared once.
#pragma once

#include <string>
#include <vector>

#include "base/result.hpp"
#include "schema/avro/types.hpp"

namespace bellwether::schema::avro {

// The contract is that of Schema::incompatibilities_with.
Result<std::vector<std::string>> resolve(const Type& reader, const Type& writer);

}  // namespace bellwether::schema::avro
