// state/eviction.hpp: chooses the consumer group or transactional id that leaves a full table (docs/internals/logs.md,
// LG17). The tables know no owners, so names that look alike count as one application's. All members have to make
// the same choice, so a change of these rules needs a new level.
// Source:  eviction by samples, as in Redis.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace bellwether::state {

struct EvictionSample {
  std::string_view name;
  std::uint64_t last_use = 0;
  bool may_go = false;
};
// The samples are evenly spread over the table, in the order of their names.
using EvictionSamples = std::array<EvictionSample, 16>;

// `sample_at` takes a position below `total`.
template <typename SampleAt>
EvictionSamples take_samples(std::uint64_t total, const SampleAt& sample_at) {
  EvictionSamples samples;
  for (std::size_t at = 0; at < samples.size(); ++at)
    samples.at(at) = sample_at(total * (2 * at + 1) / (2 * samples.size()));
  return samples;
}

// Returns a long unused name of the largest application, or else `oldest`. Returns nullopt if the newcomer belongs
// to that application, and none of its samples may be evicted.
std::optional<std::string_view> choose_victim(const EvictionSamples& samples, std::string_view oldest,
                                              std::string_view newcomer);

// This record is only for the node's log and metrics, so it is not encoded.
struct Evictions {
  std::uint64_t count = 0;
  std::string last_name;
};

}  // namespace bellwether::state
