// agent/config_changes.hpp: finds the lines of the agent's configuration file that have changed since its
// start (docs/internals/agent.md, AG16).
// Threads: no state.
#pragma once

#include <string>
#include <vector>

#include "base/result.hpp"
#include "settings/config_file.hpp"

namespace bellwether::agent {

using ConfigLines = std::vector<settings::FileLine>;

// Fails for a pipe or a device, which might make the caller wait for ever.
Result<ConfigLines> read_config_lines(const std::string& path);
// Returns the names whose values differ, whatever the order and the spelling of the lines.
std::vector<std::string> changed_names(const ConfigLines& before, const ConfigLines& after);
// Returns the directory that the line config-dir names, or an empty string.
Result<std::string> config_directory_in(const ConfigLines& lines);

}  // namespace bellwether::agent
