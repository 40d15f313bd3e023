// schema/protobuf/file_outline.hpp: computes the outline of a Protobuf file (SR17).
// Source:  what Confluent's registry 8.3.1 keeps when it prints a text or a descriptor, with and without `normalize`.
// Threads: no state.
#pragma once

#include <string_view>

#include "schema/outline.hpp"
#include "schema/protobuf/file_reader.hpp"
#include "schema/protobuf/resolved_file.hpp"

namespace bellwether::schema::protobuf {

// Returns the part of the outline that the build would lose. The file still has its options.
Outline outline_of_spelling(UnbuiltFile& file, std::string_view source);

// Adds the digests of the declarations.
void complete_outline(Outline& outline, ResolvedFile& file);

}  // namespace bellwether::schema::protobuf
