// schema/protobuf/compatibility.hpp: decides whether one Protobuf file can read the messages of another
// (SR10).
// Threads: no state.
#pragma once

#include <string>
#include <vector>

#include "base/result.hpp"
#include "schema/protobuf/library.hpp"

namespace bellwether::schema::protobuf {

struct FilePair {
  const pb::FileDescriptor& reader;
  const pb::FileDescriptor& writer;
};

// See Schema::incompatibilities_with().
Result<std::vector<std::string>> find_incompatibilities(FilePair files);

}  // namespace bellwether::schema::protobuf
