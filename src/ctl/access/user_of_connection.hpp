// ctl/access/user_of_connection.hpp: whether a program of the own user is at the other end of a connection within this machine.
// Source:  the kernel's documentation of /proc/net/tcp (proc_net_tcp), and proc(5).
#pragma once

#include <asio/ip/tcp.hpp>

namespace bellwether::ctl {

// `client` is the other end's address, and `own` this end's; both are of IPv4. False if it cannot be told.
bool is_of_own_user(const asio::ip::tcp::endpoint& client, const asio::ip::tcp::endpoint& own);

}  // namespace bellwether::ctl
