// ctl/command_hint.hpp: the right command for a line that was typed as for the tools of Kafka, etcd or Consul.
// Threads: any; no state.
#pragma once

#include <string>
#include <vector>

namespace bellwether::ctl {

// Takes the arguments of a command line that was refused. Returns a line for stderr, or an empty text.
std::string command_hint(const std::vector<std::string>& arguments);

}  // namespace bellwether::ctl
