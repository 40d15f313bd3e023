// schema/protobuf/raw_options.hpp: takes the options out of a descriptor before libprotobuf builds it.
//
// We interpret options ourselves. The library's interpreter takes quadratic time and memory, and knows only
// the standard options of its own version, whereas the canonical form has to be the same with every version.
// Threads: no state.
#pragma once

#include <string>
#include <unordered_map>

#include "schema/protobuf/library.hpp"

namespace bellwether::schema::protobuf {

struct RawOptions {
  // A descriptor has its options encoded, and a text has them as statements.
  std::string wire;
  pb::RepeatedPtrField<pb::UninterpretedOption> statements;
};

// The key is an element that has options.
using DetachedOptions = std::unordered_map<const pb::Message*, RawOptions>;

// The file keeps only the few options that its structure depends on.
DetachedOptions detach_options(pb::FileDescriptorProto& file);

// Returns true if the field declares an option that compilers leave out of the descriptors in generated code.
bool has_source_retention(const pb::FieldOptions& options);

}  // namespace bellwether::schema::protobuf
