// schema/protobuf/literals.hpp: writes values and types as the Protobuf language does. The results enter the
// canonical form, so they are a stored format.
// Threads: no state.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "schema/protobuf/library.hpp"

namespace bellwether::schema::protobuf {

// The result has its quotes. UTF-8 stays as it is, because Java's parser takes an escaped byte for a
// character.
std::string string_literal(std::string_view bytes);

// These two return the shortest text that reads back as the value, or inf, -inf or nan.
std::string real_literal(float value);
std::string real_literal(double value);

// Returns a scalar's keyword, or a full name with its leading dot. The field comes from a built file.
std::string type_literal(const pb::FieldDescriptorProto& field);

// Returns a field's `default = ...`, and its `json_name = ...` unless that is the one that follows from its
// name.
std::vector<std::string> pseudo_options_of(const pb::FieldDescriptorProto& field);

}  // namespace bellwether::schema::protobuf
