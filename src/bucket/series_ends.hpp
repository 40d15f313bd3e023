// bucket/series_ends.hpp: finds the ends of the newest series without listing the whole folder
// (docs/internals/bucket.md, OS12).
// Threads: any, each with its own store.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "bucket/member.hpp"

namespace bellwether::bucket {

struct SeriesEnd {
  std::uint64_t series = 0;
  // This is the highest restore point whose chain is not known to be broken.
  std::optional<ListedObject> point = {};
  // A leader with the given base continues from this object.
  std::optional<ListedObject> tip = {};
  // The tip's figures count from this object. It has a parent if only the end of the chain was listed.
  ObjectName first = {};
};

// Returns the newest series, and before it an older one if that has a higher restore point.
Result<std::vector<SeriesEnd>> find_series_ends(const Surroundings& around, const LogState& state);
// Returns the folder of another cluster's backup below the same prefix, if a few requests find one.
std::optional<std::string> find_other_cluster(const Surroundings& around);

}  // namespace bellwether::bucket
