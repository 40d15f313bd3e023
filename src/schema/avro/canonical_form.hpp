// schema/avro/canonical_form.hpp: writes a schema as Java's Schema.toString() does, but with aliases and the keys of custom
// attributes and defaults sorted (SR9). Unlike Avro's "Parsing Canonical Form", it keeps defaults, aliases and docs.
// The text enters the fingerprint, so any change to it would give registered schemas new ids (SR4).
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string>
#include <string_view>

#include "schema/avro/types.hpp"

namespace bellwether::schema::avro {

// Imported types are left as names.
std::string canonical_form_of(const Type& root);

// Returns the members of a JSON object that are not `reserved`, each after a comma.
std::string canonical_attributes(const nlohmann::json& declaration,
                                 std::span<const std::string_view> reserved);

}  // namespace bellwether::schema::avro
