// schema/protobuf/built_in.hpp: the files that a schema may import without a reference, because clients do
// not upload them (SR10).
// Threads: no state.
#pragma once

#include <optional>
#include <string_view>

#include "schema/protobuf/library.hpp"

namespace bellwether::schema::protobuf {

constexpr std::string_view confluent_meta_path = "confluent/meta.proto";

// Returns nullopt if no file with this path is built in.
std::optional<pb::FileDescriptorProto> built_in_file(std::string_view path);

}  // namespace bellwether::schema::protobuf
