// schema/protobuf/canonical_form.hpp: the text that identifies a Protobuf file (SR10). It is a stored format
// (SR4), so we write it ourselves: libprotobuf's encodings may change with its version.
//
// Each line is one declaration. Messages, enums, their values, services and methods keep their order.
// Imports, fields, oneofs, extensions, ranges, reserved names and options are sorted. Left out are the file's
// name, comments, default JSON names, and a plain import of confluent/meta.proto, whose options work without
// it.
// Threads: no state.
#pragma once

#include <string>

#include "schema/protobuf/resolved_file.hpp"

namespace bellwether::schema::protobuf {

std::string canonical_form_of(const ResolvedFile& file);
// Returns the form that the file would have with the entry types of its maps after the other nested messages.
std::string normalized_form_of(const ResolvedFile& file);

}  // namespace bellwether::schema::protobuf
