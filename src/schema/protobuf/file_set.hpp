// schema/protobuf/file_set.hpp: builds a file together with those that it imports, in a pool of their own.
// Threads: no state.
#pragma once

#include <memory>
#include <span>

#include "base/result.hpp"
#include "schema/protobuf/descriptor_limits.hpp"
#include "schema/protobuf/library.hpp"
#include "schema/schema.hpp"

namespace bellwether::schema::protobuf {

struct BuiltFile {
  std::unique_ptr<pb::DescriptorPool> pool;
  const pb::FileDescriptor* file = nullptr;
};

// The file's options have been detached, and `totals` includes the file. It gets a name, since clients
// disagree about its own.
//
// A reference takes precedence over a built-in file: older Python clients upload google/protobuf/* too. The
// pool has only the files that are imported, so that such an upload does not collide with its built-in twin.
Result<BuiltFile> build_with_imports(pb::FileDescriptorProto& file, std::span<const Import> imports,
                                     SchemaTotals totals);

}  // namespace bellwether::schema::protobuf
