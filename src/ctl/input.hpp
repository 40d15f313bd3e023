// ctl/input.hpp: what a command is given to store.
// Errors:  the file cannot be read.
// Threads: one.
#pragma once

#include <string>

#include "base/result.hpp"

namespace bellwether::ctl {

// Returns all bytes of the file, or of the standard input if `path` is empty.
Result<std::string> read_input(const std::string& path);

}  // namespace bellwether::ctl
