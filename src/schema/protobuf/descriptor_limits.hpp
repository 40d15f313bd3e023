// schema/protobuf/descriptor_limits.hpp: checks a descriptor before libprotobuf builds it (SR12).
// Threads: no state.
#pragma once

#include <cstddef>

#include "base/result.hpp"
#include "schema/protobuf/library.hpp"

namespace bellwether::schema::protobuf {

// These sums run over a file and its references.
struct SchemaTotals {
  std::size_t messages = 0;
  std::size_t declarations = 0;
  std::size_t name_bytes = 0;
};

// Adds the file to the totals, and leaves the file as it is.
Result<void> check_descriptor_limits(pb::FileDescriptorProto& file, SchemaTotals& totals);

}  // namespace bellwether::schema::protobuf
