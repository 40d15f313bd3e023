// ctl/common_flags.hpp: the names of the commands, and the flags that several of them have.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "ctl/options.hpp"
#include "settings/command_line.hpp"

namespace bellwether::ctl {

// Of every flag that is a time to wait.
inline constexpr std::chrono::days longest_wait{1};

std::string name_of(Command command);
std::optional<Command> command_called(std::string_view name);

settings::Flag json_flag(Options& options);
settings::Flag timeout_flag(Options& options);
settings::Flag confirm_flag(Options& options);
settings::Flag yes_flag(Options& options, std::string help);

// A command that talks to a cluster, with the flags that all of these have.
settings::Command talking(Command command, std::string what, Options& options);

}  // namespace bellwether::ctl
