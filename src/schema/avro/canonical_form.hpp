// schema/avro/canonical_form.hpp: writes a schema as Java's Schema.toString() does, but with aliases and the keys of custom
// attributes and defaults sorted (SR9). Unlike Avro's "Parsing Canonical Form", it keeps defaults, aliases and docs.
// The text enters the fingerprint, so any change to it would give registered schemas new ids (SR4).
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "schema/avro/types.hpp"

namespace bellwether::schema::avro {

// Imported types are left as names.
std::string canonical_form_of(const Type& root);

// These three write each imported type out at its first use, and return an error if that exceeds a limit.
Result<std::string> resolved_form_of(const Type& root);
// Java takes an "error" for equal to a "record", so this form has only records.
Result<std::string> comparable_form_of(const Type& root);
// Confluent's `normalize` also drops an empty doc, and converts each default to the type of its field.
Result<std::string> normalized_form_of(const Type& root);

// Returns the members of a JSON object that are not `reserved`, each after a comma.
std::string canonical_attributes(const nlohmann::json& declaration,
                                 std::span<const std::string_view> reserved);

}  // namespace bellwether::schema::avro
