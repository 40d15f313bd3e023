// client/routes.hpp: learns where a client behind published ports reaches the members (docs/published-ports.md).
// Packets have only the advertised addresses, because nodes join by them. The others come from GET /v1/status/peers, whose
// Host header tells the member what this client has dialled.
// Errors:  none; the known addresses stay, and the next call asks again.
// Threads: the one that runs the io_context.
#pragma once

#include <asio/awaitable.hpp>
#include <string>
#include <vector>

#include "client/members.hpp"
#include "protocol/packets.hpp"

namespace bellwether::client {

bool is_advertised(const std::string& address, const std::vector<MemberStatus>& listed);
// A recovered cluster also goes by its former ids.
bool is_of_cluster(const StatusAnswer& status, const std::string& cluster);

// Returns the addresses in a response of /v1/status/peers, or none if it is malformed.
std::vector<std::string> addresses_of_peers(const std::string& body);

// `listed` has come from the member at `dialled`. Nothing is sent if that address is an advertised one, or if the same
// member has listed the same members last time. `members` has to outlive the coroutine.
asio::awaitable<void> learn_routes(Members* members, std::string dialled, std::vector<MemberStatus> listed);

}  // namespace bellwether::client
