// schema/protobuf/file_set.hpp: builds a file together with those that it imports. The large imports are in pools of their own,
// which underlie the file's and which other files share.
// Threads: no state.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "schema/outline.hpp"
#include "schema/protobuf/descriptor_limits.hpp"
#include "schema/protobuf/library.hpp"
#include "schema/schema.hpp"
#include "schema/shared_imports.hpp"

namespace bellwether::schema::protobuf {

struct FileLayer final : ImportLayer {
  std::unique_ptr<pb::DescriptorPool> pool;
  // The pool has these files although no reference has their names.
  std::vector<std::string> unreferenced;
  // These totals count `files`.
  SchemaTotals totals;
};

struct BuiltFile {
  // Only this layer's pool knows all extensions, since an imported type may belong to a pool below it.
  std::shared_ptr<const FileLayer> layer;
  const pb::FileDescriptor* file = nullptr;
  // This is a digest of what a lenient build has removed from the file.
  Digest lost = 0;
};

// The file's options have been detached, and `totals` are its own. It gets a name, since clients disagree about its own, and
// may get stand-ins for other names (disguise.hpp). The source's text is not used.
//
// A reference takes precedence over a built-in file: older Python clients upload google/protobuf/* too. The
// pools have only the files that are imported, so that such an upload does not collide with its built-in twin.
Result<BuiltFile> build_with_imports(pb::FileDescriptorProto& file, const Source& source,
                                     const SchemaTotals& totals);

}  // namespace bellwether::schema::protobuf
