// state/floor.hpp: the oldest release that can be a member beside this one (docs/internals/store.md, KV17).
#pragma once

#include <cstdint>
#include <string_view>

namespace bellwether::state {

// Every member's program supports this level. The level that a cluster uses may be lower.
constexpr std::uint32_t floor_level = 11;
// The first release with that level has this version and this commit.
constexpr std::string_view floor_version = "0.3.0";
constexpr std::string_view floor_commit = "2b311abe";

}  // namespace bellwether::state
