// ctl/cluster/local_listeners.hpp: where programs of this machine listen. A node with --bind 10.0.0.1 does not answer at
// 127.0.0.1, where this program looks by itself.
// Source:  proc(5), /proc/net/tcp
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace bellwether::ctl {

// Returns HOST:PORT of each socket that listens at the port. `table` is the text of /proc/net/tcp or /proc/net/tcp6.
std::vector<std::string> listeners_in(std::string_view table, std::uint16_t port);

// Returns what to tell somebody whose command has reached nobody at 127.0.0.1:8001, or an empty text.
std::string hint_at_other_address();

}  // namespace bellwether::ctl
