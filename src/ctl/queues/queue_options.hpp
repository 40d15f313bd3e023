// ctl/queues/queue_options.hpp: the flags of the commands for work queues.
#pragma once

#include "ctl/options.hpp"
#include "settings/command_line.hpp"

namespace bellwether::ctl {

settings::Command define_queue(Options& options);
settings::Command define_work(Options& options);
settings::Command define_redrive(Options& options);

}  // namespace bellwether::ctl
