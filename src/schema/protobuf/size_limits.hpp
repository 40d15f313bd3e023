// schema/protobuf/size_limits.hpp: two bounds besides those of schema/limits.hpp. libprotobuf needs hundreds
// of bytes for each declaration, and stores the full name of each, so 1 MiB of terse text would otherwise
// take several hundred MiB (SR12).
#pragma once

#include <cstddef>

namespace bellwether::schema::protobuf {

// Each field, enum value, range, reserved name and option is a declaration, as is whatever holds them.
constexpr std::size_t declarations_max = 100'000;
// This bounds the full names of all declarations together, and likewise those of the types that a file refers
// to.
constexpr std::size_t all_names_bytes_max = std::size_t{8} << 20;

}  // namespace bellwether::schema::protobuf
