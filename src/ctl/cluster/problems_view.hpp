// ctl/cluster/problems_view.hpp: bellwetherctl doctor and silence, and the same problems in the output of other commands (docs/doctor.md).
// Threads: one.
#pragma once

#include <optional>
#include <string>

#include "ctl/options.hpp"
#include "settings/command_line.hpp"

namespace bellwether::ctl {

settings::Command define_doctor(Options& options);
settings::Command define_silence(Options& options);

// Returns the problems in words, which are empty if there is none. Returns nullopt if the member does not list them.
std::optional<std::string> problems_at(const std::string& member, const Options& options);
// Returns the problems of a "topic" or a "group" after an empty line, or an empty text.
std::string problems_of(const std::string& kind, const std::string& name, const Options& options);

}  // namespace bellwether::ctl
