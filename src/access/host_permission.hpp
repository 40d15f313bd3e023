// access/host_permission.hpp: the permission `host=PREFIX` of an agent's token (docs/internals/agent.md, AG7).
// Threads: no state.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "access/grant.hpp"

namespace bellwether::access {

constexpr std::string_view host_word = "host";

// Returns true for 1 to 255 letters, digits, dots, dashes and underscores.
bool is_host_name(std::string_view text);
// Returns the prefixes in lower case. An empty prefix stands for all hosts.
std::vector<std::string> host_prefixes_of(const Grant& grant);
// The names of hosts ignore case.
bool may_announce_host(const Grant& grant, std::string_view name);

}  // namespace bellwether::access
