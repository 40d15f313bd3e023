// ctl/services/service_options.hpp: the commands that register and deregister a service or list the hosts, and their flags.
#pragma once

#include <string>

#include "ctl/options.hpp"
#include "settings/command_line.hpp"

namespace bellwether::ctl {

settings::Command define_register(Options& options);
settings::Command define_deregister(Options& options);
settings::Command define_hosts(Options& options);

// Returns a sentence about flags that would have no effect, or an empty text if there are none.
std::string mistake_in(const ServiceOptions& service);

}  // namespace bellwether::ctl
