// schema/protobuf/printer.hpp: prints a Protobuf file so that every message keeps its position (SR10).
//
// The entry type of a map is printed as a message with `option map_entry = true`. libprotobuf's DebugString()
// prints map<,> instead, after which Java counts the nested messages differently and decodes a value as the
// wrong type.
// Threads: no state.
#pragma once

#include <string>

#include "schema/protobuf/resolved_file.hpp"

namespace bellwether::schema::protobuf {

// A handmade descriptor may have no text, as when a group's type is declared elsewhere. The result then
// describes another file.
std::string print_file(const ResolvedFile& file);

}  // namespace bellwether::schema::protobuf
