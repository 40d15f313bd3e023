// schema/protobuf/descriptor_limits.hpp: checks a descriptor before libprotobuf builds it (SR12).
// Threads: no state.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "schema/protobuf/library.hpp"

namespace bellwether::schema::protobuf {

// These sums run over a file and its references.
struct SchemaTotals {
  std::size_t messages = 0;
  std::size_t declarations = 0;
  std::size_t name_bytes = 0;

  SchemaTotals& operator+=(const SchemaTotals& more) {
    messages += more.messages;
    declarations += more.declarations;
    name_bytes += more.name_bytes;
    return *this;
  }
  SchemaTotals operator-(const SchemaTotals& part) const {
    return {messages - part.messages, declarations - part.declarations, name_bytes - part.name_bytes};
  }
  // Returns the limit that the sums exceed, or nullopt.
  std::optional<std::string> excess() const;
};

// Adds the file to the totals, and leaves the file as it is.
Result<void> check_descriptor_limits(pb::FileDescriptorProto& file, SchemaTotals& totals);

}  // namespace bellwether::schema::protobuf
