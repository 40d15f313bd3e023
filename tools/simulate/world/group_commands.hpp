// simulate/world/group_commands.hpp: the consumer group commands of workers, operators and coordinators (docs/internals/logs.md).
#pragma once

#include <string>

#include "state/consumer_groups.hpp"
#include "world/random.hpp"

namespace bellwether::simulation {

// Returns an encoded command from a client that has seen these groups. Its view may be stale, so some commands fail.
std::string some_group_command(Random& random, const state::ConsumerGroups& seen);

}  // namespace bellwether::simulation
