// schema/protobuf/option_encoder.hpp: encodes the options of a text as a compiler does, so that they equal
// those of a descriptor.
// Source:  https://protobuf.dev/reference/protobuf/textformat-spec/ for the values in braces.
// Threads: no state.
#pragma once

#include <string>

#include "base/result.hpp"
#include "schema/outline.hpp"
#include "schema/protobuf/option_types.hpp"
#include "schema/protobuf/raw_options.hpp"
#include "schema/walk_budget.hpp"

namespace bellwether::schema::protobuf {

struct SkippedOptions {
  Digest custom = 0;
  Digest standard = 0;
};

// Appends the statements of one element to its `wire`. If the budget is exhausted, an error's cause is
// meaningless. A lenient call skips the statements that it cannot encode, and returns their digests.
Result<SkippedOptions> encode_options(RawOptions& options, const OptionTypes& types, const std::string& scope,
                                      bool is_lenient, WalkBudget& budget);

}  // namespace bellwether::schema::protobuf
