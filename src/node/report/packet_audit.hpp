// node/report/packet_audit.hpp: who has sent a packet, for its audit line (docs/internals/security.md, SC28).
// Threads: the I/O thread.
#pragma once

#include <memory>

#include "service/token_audit.hpp"
#include "transport/connection.hpp"

namespace bellwether::node {

// The grant keeps its connection alive, which saves a copy of it for each packet.
inline service::Actor actor_of(const std::shared_ptr<transport::Connection>& connection) {
  const auto& grant = connection->standing().grant;
  return {grant ? service::GrantPtr(connection, &*grant) : nullptr, connection->remote(), "native"};
}

}  // namespace bellwether::node
