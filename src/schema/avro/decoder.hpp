// schema/avro/decoder.hpp: converts a value in Avro's binary encoding to JSON (SR16).
// Source:  the Avro specification 1.12, "Binary Encoding".
// Cost:    one WalkBudget. No count or length in the value causes an allocation.
#pragma once

#include <string_view>

#include "schema/avro/types.hpp"
#include "schema/schema.hpp"

namespace bellwether::schema::avro {

Decoded decode_value(const Type& type, std::string_view payload);

}  // namespace bellwether::schema::avro
