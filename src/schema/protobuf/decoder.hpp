// schema/protobuf/decoder.hpp: converts a Protobuf value to JSON (SR16).
//
// The JSON has what a deserializer returns. So an unset field without presence has its zero, and one with
// presence (a message, a member of a oneof, an `optional` or `required` field) is left out, as is an unknown
// field. Fields come in the order of their declaration, and a map is sorted by key. A Timestamp, a
// confluent.type.Decimal and a wrapper become plain values. Every other message is an object; that includes
// Any, whose content stays bytes.
// Threads: no state.
#pragma once

#include <string_view>

#include "schema/protobuf/library.hpp"
#include "schema/protobuf/positions.hpp"
#include "schema/schema.hpp"

namespace bellwether::schema::protobuf {

// The payload begins with the position of its message in the file. If clients name different messages in this way, the value is
// decoded only if exactly one of them reads it without unknown fields (SR10).
Decoded decode_value(const pb::FileDescriptor& file, const UncertainEntries& uncertain,
                     std::string_view payload);

}  // namespace bellwether::schema::protobuf
