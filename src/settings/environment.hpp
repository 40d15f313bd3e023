// settings/environment.hpp: the variables of a process, of which those that begin with BELLWETHER_ are settings.
// Threads: no state; of_process() must not meet a setenv.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace bellwether::settings {

using Environment = std::map<std::string, std::string>;

Environment environment_of_process();

// --join-timeout is BELLWETHER_JOIN_TIMEOUT.
std::string variable_of(std::string_view flag);

// Returns true for a variable that Kubernetes sets for a service, or Docker for a linked container. Such a
// variable is not a setting, even if the service's name begins with "bellwether".
bool is_service_link(std::string_view name, std::string_view value);

// Returns a warning for each unknown variable whose name is close to one of `known`, except for service links.
std::vector<std::string> misnamed_variables(const Environment& environment,
                                            const std::vector<std::string>& known);

}  // namespace bellwether::settings
