// ctl/defaults.hpp: the file in which a person says once which member to ask and how to log in.
// Errors:  name the file and the line.
// Threads: none may run yet, since the environment is changed.
#pragma once

#include <filesystem>

#include "base/result.hpp"

namespace bellwether::ctl {

// A line `clusterip = 10.0.0.1` of the user's file, or else of the machine's, counts like the variable BELLWETHER_CLUSTERIP. A
// variable that is set, and a flag, count more.
Result<void> take_defaults();

// Returns the folder of this user's settings, or an empty path if the user has no home.
std::filesystem::path folder_of_user();

}  // namespace bellwether::ctl
