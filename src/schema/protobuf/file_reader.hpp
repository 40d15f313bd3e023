// schema/protobuf/file_reader.hpp: turns a text or a descriptor in base64 into a descriptor that is within
// the limits, and whose messages have the positions that values refer to (SR10).
// Threads: no state.
#pragma once

#include <string_view>

#include "base/result.hpp"
#include "schema/protobuf/descriptor_limits.hpp"
#include "schema/protobuf/library.hpp"

namespace bellwether::schema::protobuf {

struct UnbuiltFile {
  pb::FileDescriptorProto proto;
  bool is_text = false;
};

// The entry types of a text's map<,> fields follow the other nested messages, because Java counts only the
// messages that the text spells out.
Result<UnbuiltFile> read_file(std::string_view source, SchemaTotals& totals);

// Moves the entry types of maps after the other nested messages. Returns false if they were there already.
// In a file that came as text, this does not see an `option map_entry` before detach_options() has run.
bool move_map_entries(pb::FileDescriptorProto& file);

}  // namespace bellwether::schema::protobuf
