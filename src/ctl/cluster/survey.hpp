// ctl/cluster/survey.hpp: asks the named addresses, and the members that they list, for their problems, all at once.
// Threads: one.
#pragma once

#include <string>
#include <vector>

#include "ctl/cluster/diagnosis.hpp"
#include "ctl/options.hpp"

namespace bellwether::ctl {

// The named addresses come first in the result. `query` has the parameters of GET /v1/problems, except for the scope.
std::vector<Examination> survey(const Options& options, const std::string& query);

}  // namespace bellwether::ctl
