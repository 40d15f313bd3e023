// schema/protobuf/file_reader.hpp: turns a text or a descriptor in base64 into a descriptor that is within
// the limits, and whose messages have the positions that values refer to (SR10).
// Threads: no state.
#pragma once

#include <string_view>

#include "base/result.hpp"
#include "schema/protobuf/descriptor_limits.hpp"
#include "schema/protobuf/library.hpp"
#include "schema/protobuf/positions.hpp"

namespace bellwether::schema::protobuf {

struct UnbuiltFile {
  pb::FileDescriptorProto proto;
  bool is_text = false;
  UncertainEntries uncertain;
};

// The entry types of a text's map<,> fields follow the other nested messages, because Java counts only the
// messages that the text spells out. The file may have stand-ins for its names (disguise.hpp).
Result<UnbuiltFile> read_file(std::string_view source, SchemaTotals& totals);

}  // namespace bellwether::schema::protobuf
