// schema/protobuf/repairs.hpp: changes a file that libprotobuf has refused, so that it builds with the same wire format.
// The file's options have been detached, and its elements keep their addresses.
// Threads: no state.
#pragma once

#include <span>

#include "schema/outline.hpp"
#include "schema/protobuf/library.hpp"
#include "schema/schema.hpp"

namespace bellwether::schema::protobuf {

// Evades the checks that exist for generated code and for JSON: on the names of fields, enum values and entry types, on aliases,
// and on an import that is listed twice (SR10). `pool` has the file's imports.
void evade_needless_checks(pb::FileDescriptorProto& file, const pb::DescriptorPool& pool);

// Removes or adds what only a new version is refused for (SR7), such as a reserved number that is in use. Returns a digest
// of what the file has lost, or 0.
Digest repair_violations(pb::FileDescriptorProto& file);

// Confluent's registry drops weak imports from a text, but keeps their references. So this adds a weak import for each reference
// that the file does not import. Returns false if there is none.
bool import_all_references(pb::FileDescriptorProto& file, std::span<const Import> references);

}  // namespace bellwether::schema::protobuf
