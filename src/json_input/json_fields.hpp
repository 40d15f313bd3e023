// json_input/json_fields.hpp: reads the fields of the JSON objects that users give to `import` and POST …/records.
// Errors:  name the field and what is wrong with it.
// Threads: no state.
#pragma once

#include <initializer_list>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace bellwether::json_input {

using InputJson = nlohmann::ordered_json;

std::unexpected<Error> wrong(std::string what);

// A misspelt field would otherwise be lost silently.
Result<void> check_fields(const InputJson& object, std::initializer_list<std::string_view> known);

// Returns the bytes that are given as text under one name or as base64 under the other, or nullopt if the field is
// missing or null. A null `name` means that there is only the base64 form.
Result<std::optional<std::string>> bytes_in(const InputJson& object, const char* name,
                                            const char* base64_name);
// Does the same for a field that must have bytes.
Result<std::string> required_bytes_in(const InputJson& object, const char* name, const char* base64_name);

}  // namespace bellwether::json_input
