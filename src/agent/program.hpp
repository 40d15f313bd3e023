// agent/program.hpp: bellwether-node --agent from its start to its end.
// Threads: the calling thread becomes the I/O thread.
#pragma once

#include <filesystem>

#include "agent/options.hpp"
#include "base/result.hpp"

namespace bellwether::agent {

// Returns the exit status (node/report/exit_status.hpp).
int run(const Options& options);

// Fails if an agent uses the directory. A member that was meant to be an agent would become a voter.
Result<void> refuse_directory_of_agent(const std::filesystem::path& directory);

}  // namespace bellwether::agent
