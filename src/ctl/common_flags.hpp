// ctl/common_flags.hpp: the flags that several commands share.
#pragma once

#include <chrono>
#include <string>

#include "ctl/commands.hpp"
#include "ctl/options.hpp"
#include "settings/command_line.hpp"

namespace bellwether::ctl {

// Of every flag that is a time to wait.
inline constexpr std::chrono::days longest_wait{1};

settings::Flag json_flag(Options& options);
settings::Flag timeout_flag(Options& options);
settings::Flag confirm_flag(Options& options);
settings::Flag yes_flag(Options& options, std::string help);

// A command that talks to a cluster, with the flags that all of these have.
settings::Command talking(Command command, std::string what, Options& options);

}  // namespace bellwether::ctl
