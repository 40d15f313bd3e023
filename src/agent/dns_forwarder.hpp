// agent/dns_forwarder.hpp: forwards whole DNS messages to a member by POST /v1/dns (docs/internals/agent.md, AG5).
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "agent/cluster.hpp"
#include "api/dns/responder.hpp"
#include "transport/semaphore.hpp"
#include "transport/session.hpp"

namespace bellwether::agent {

class DnsForwarder : public dns::Responder,
                     public transport::SessionMaker,
                     public std::enable_shared_from_this<DnsForwarder> {
 public:
  // `cluster` outlives the executor's work.
  explicit DnsForwarder(Cluster& cluster) : cluster_(cluster) {}

  std::shared_ptr<transport::Session> make(transport::Stream stream, transport::Standing standing,
                                           std::shared_ptr<transport::MemoryBudget> memory) override;
  // The address of --bind decides who can ask.
  bool serves(const asio::ip::address& /*client*/) const override { return true; }
  asio::awaitable<std::optional<std::string>> respond(dns::Request request, bool may_wait) override;

 private:
  // Returns an empty string if no member has responded in time.
  asio::awaitable<std::string> ask_members(dns::Request request);

  Cluster& cluster_;
  // Each query in flight has a connection, and the client keeps no more than these.
  transport::Semaphore connections_{client::HttpClient::kept_connections_max};
  std::size_t waiting_ = 0;
};

}  // namespace bellwether::agent
