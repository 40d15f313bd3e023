// ctl/topics/topic_options.hpp: the commands for topics and consumer groups, and the flags by which other commands name a topic.
#pragma once

#include <string>

#include "ctl/options.hpp"
#include "settings/command_line.hpp"

namespace bellwether::ctl {

settings::Flag log_flag(Options& options, std::string help);
settings::Flag part_flag(Options& options, std::string help);
settings::Flag group_config_flag(Options& options);
settings::Reader into_reader(Options& options);

settings::Command define_log(Options& options);
settings::Command define_reader(Options& options);
settings::Command define_transactions(Options& options);

}  // namespace bellwether::ctl
