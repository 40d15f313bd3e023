// bench/quick_builds.hpp: refuses to measure programs of the preset `quick`, whose figures would mislead.
#pragma once

#include <string>
#include <vector>

#include "base/result.hpp"
#include "options.hpp"

namespace bellwether::bench {

// Fails if this program, or a member of the cluster at these addresses, is a quick build and the options do not allow that.
// A cluster that does not respond passes, because the load reports that with its cause.
Result<void> refuse_quick_builds(const Options& options, const std::vector<std::string>& addresses);

}  // namespace bellwether::bench
