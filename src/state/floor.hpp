// state/floor.hpp: the oldest release that can be a member beside this one, and the features that it lacks
// (docs/internals/levels.md).
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <ranges>
#include <string_view>

namespace bellwether::state {

// Every member's program supports this level, so a leader raises the log to it at once (KV17).
constexpr std::uint32_t floor_level = 12;
// The first release with that level has this version and this commit.
constexpr std::string_view floor_version = "0.4.0";
constexpr std::string_view floor_commit = "13738b63";

struct Feature {
  std::string_view name;
  std::uint32_t level = 0;
};

// Only these features have to wait until every member supports their level (KV11).
constexpr std::array<Feature, 0> features_above_floor{};

// This release understands all levels up to this one.
constexpr std::uint32_t newest_level = std::ranges::fold_left(
    features_above_floor | std::views::transform(&Feature::level), floor_level, std::ranges::max);

}  // namespace bellwether::state
