// agent/validation.hpp: bellwether-node --agent --validate (docs/internals/agent.md, AG16). It reads only
// files, writes nothing, and asks no member.
// Threads: one.
#pragma once

#include "agent/options.hpp"
#include "settings/command_line.hpp"

namespace bellwether::agent {

// Returns the findings, one on each line, with the status 0 if there is no mistake among them.
settings::Exit validate(const Options& options);

}  // namespace bellwether::agent
