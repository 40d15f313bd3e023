// simulate/world/group_commands.hpp: what workers, operators and the coordinators of groups ask of readers (docs/internals/logs.md).
#pragma once

#include <string>

#include "state/consumer_groups.hpp"
#include "world/random.hpp"

namespace bellwether::simulation {

// Returns the bytes of a command, as made by a client that has seen these readers. They may be stale, so some commands fail.
std::string some_group_command(Random& random, const state::ConsumerGroups& seen);

}  // namespace bellwether::simulation
