// schema/protobuf/resolved_file.hpp: a built file with full type names and interpreted options. The canonical
// form, the printed text and the serialized descriptor all come from it.
// Threads: one.
#pragma once

#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/result.hpp"
#include "schema/outline.hpp"
#include "schema/protobuf/elements.hpp"
#include "schema/protobuf/file_set.hpp"
#include "schema/protobuf/library.hpp"
#include "schema/protobuf/raw_options.hpp"

namespace bellwether::schema::protobuf {

class ResolvedFile {
 public:
  ResolvedFile() = default;
  // The options are found by the addresses of their elements.
  ResolvedFile(const ResolvedFile&) = delete;
  ResolvedFile& operator=(const ResolvedFile&) = delete;

  // `built` was built from `unbuilt`, whose elements are the keys of `options`.
  Result<void> resolve(const BuiltFile& built, pb::FileDescriptorProto& unbuilt, DetachedOptions options,
                       bool is_lenient);

  const pb::FileDescriptorProto& proto() const { return proto_; }
  void for_each(const auto& visit) { for_each_element(proto_, visit); }
  // These two return digests of what a lenient parse has left out of proto(): standard options, and anything else.
  Digest unknown_options() const { return unknown_options_; }
  Digest uninterpreted() const { return uninterpreted_; }
  // Returns each option of an element of proto() as `name = value`.
  std::span<const std::string> options_of(const pb::Message& element) const;
  // Returns a field's options together with its default and its JSON name.
  std::vector<std::string> attributes_of(const pb::FieldDescriptorProto& field) const;

 private:
  pb::FileDescriptorProto proto_;
  Digest unknown_options_ = 0;
  Digest uninterpreted_ = 0;
  std::unordered_map<const pb::Message*, std::vector<std::string>> options_;
};

// Returns "public ", "weak " or the empty string.
std::string import_modifier(const pb::FileDescriptorProto& file, int index);

// Proto3's `optional` is a oneof only in the descriptor.
inline bool is_in_real_oneof(const pb::FieldDescriptorProto& field) {
  return field.has_oneof_index() && !field.proto3_optional();
}

}  // namespace bellwether::schema::protobuf
