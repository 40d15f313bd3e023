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

// Newer versions return names as string views.
std::string full_name_of(const auto& descriptor) { return std::string(descriptor.full_name()); }

// Returns the beginning of a text that the input has chosen, or that quotes the input.
inline std::string excerpt(std::string_view text) {
  constexpr std::size_t bytes_max = 300;
  return printable(text.substr(0, bytes_max)) + (text.size() > bytes_max ? "..." : "");
}

inline tl::unexpected<Error> invalid(std::string what) {
  return failure(std::errc::invalid_argument, std::move(what));
}

}  // namespace bellwether::schema::protobuf
