// schema/limits.hpp: the bounds on a schema and on the work that it causes (docs/internals/schema-registry.md, SR12).
#pragma once

#include <cstddef>

namespace bellwether::schema::limits {

// These two bound a schema together with all that it references.
constexpr std::size_t text_bytes_max = std::size_t{1} << 20;
constexpr std::size_t schemas_max = 100;

constexpr std::size_t json_depth_max = 128;

// This bounds a name, a namespace and an alias, each by itself.
constexpr std::size_t avro_name_bytes_max = 1024;

// This bounds both the brackets of a text and the components of a dotted name.
constexpr std::size_t protobuf_depth_max = 32;
constexpr std::size_t protobuf_messages_max = 2000;
constexpr std::size_t protobuf_ranges_max = 1000;
constexpr std::size_t protobuf_name_bytes_max = 512;

// These three bound one comparison, or one decoded value.
constexpr std::size_t walk_depth_max = 256;
constexpr std::size_t walk_steps_max = 1'000'000;
constexpr std::size_t output_bytes_max = std::size_t{1} << 20;

// A comparison reports at most this many incompatibilities.
constexpr std::size_t incompatibilities_max = 10;

}  // namespace bellwether::schema::limits
