// schema/protobuf/option_writer.hpp: writes encoded options as text, in the same way however they were
// encoded. The text enters the canonical form, so it is a stored format.
// Threads: no state.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "schema/protobuf/option_types.hpp"
#include "schema/walk_budget.hpp"

namespace bellwether::schema::protobuf {

// Returns each option as `name = value`, sorted by number. Left out are undeclared options, which no text can
// express, and those with source retention, which the descriptors in generated code lack. The result is
// incomplete if the budget is exhausted.
Result<std::vector<std::string>> write_options(std::string_view wire, const OptionTypes& types,
                                               WalkBudget& budget);

}  // namespace bellwether::schema::protobuf
