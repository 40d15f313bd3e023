// schema/protobuf/library.hpp: libprotobuf's descriptors, and what differs between its versions.
#pragma once

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "base/printable.hpp"
#include "base/result.hpp"
#include "schema/protobuf/disguise.hpp"

// Version 22 moved to Abseil, which changed the error collectors and the logging.
#define BELLWETHER_PROTOBUF_HAS_ABSEIL (GOOGLE_PROTOBUF_VERSION >= 4022000)

namespace bellwether::schema::protobuf {

namespace pb = google::protobuf;

// A closed enum, as in proto2, has no values besides those that it declares.
inline bool is_closed(const pb::EnumDescriptor& type) {
#if BELLWETHER_PROTOBUF_HAS_ABSEIL
  return type.is_closed();
#else
  return type.file()->syntax() != pb::FileDescriptor::SYNTAX_PROTO3;
#endif
}

// The library accepts an entry type only under the name that its compiler gives it. So another one is built as a plain
// message, with an option that is otherwise unused, since the file's own options are detached.
inline void mark_as_unchecked_entry(pb::MessageOptions& options) {
  options.clear_map_entry();
  options.set_no_standard_descriptor_accessor(true);
}
inline bool is_map_entry(const pb::Descriptor& type) {
  return type.options().map_entry() || type.options().no_standard_descriptor_accessor();
}
// The key of such a field's entry type is its first field, and the value is its second.
inline bool is_map(const pb::FieldDescriptor& field) {
  return field.is_repeated() && field.type() == pb::FieldDescriptor::TYPE_MESSAGE &&
         is_map_entry(*field.message_type());
}

// These two return a name as the schema has it.
std::string name_of(const auto& descriptor) { return undisguised(descriptor.name()); }
std::string full_name_of(const auto& descriptor) { return undisguised(descriptor.full_name()); }

// Returns the beginning of a text that the input has chosen, or that quotes the input.
inline std::string excerpt(std::string_view text) {
  constexpr std::size_t bytes_max = 300;
  const std::string plain = undisguised(text.substr(0, 10 * bytes_max));
  return printable(plain.substr(0, bytes_max)) + (plain.size() > bytes_max ? "..." : "");
}

inline std::unexpected<Error> invalid(std::string what) {
  return failure(std::errc::invalid_argument, std::move(what));
}

}  // namespace bellwether::schema::protobuf
