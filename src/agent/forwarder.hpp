// agent/forwarder.hpp: passes Consul's calls on to a member, and its responses back (docs/internals/agent.md, AG3 and
// AG4).
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <cstddef>
#include <initializer_list>
#include <string>
#include <string_view>

#include "agent/cluster.hpp"
#include "api/consul/kv_query.hpp"
#include "api/http/response.hpp"
#include "client/cancellation.hpp"
#include "transport/semaphore.hpp"

namespace bellwether::agent {

// Returns the response after which Consul's clients retry.
http::Response no_leader(const std::string& why);
// Returns the target without these parameters of its query.
std::string without_parameters(std::string_view target, std::initializer_list<std::string_view> names);
// Returns the body of session/create with the host as its Node, unless it names one. An invalid body stays as it is.
std::string with_default_node(std::string body, const std::string& host_name);
// Returns true if that body opens a session at this host without a TTL.
bool may_end_with_host(const std::string& body, const std::string& host_name);
// Returns the member's status, body and headers, except those that describe the connection.
http::Response response_for_caller(client::HttpAnswer answer);

class Forwarder {
 public:
  // The requests and responses in flight may have this size together.
  static constexpr std::size_t in_flight_bytes_max = 256UL * 1024 * 1024;

  // `cluster` outlives the executor's work.
  explicit Forwarder(Cluster& cluster) : cluster_(cluster) {}

  // `waiting` has an index only for a blocking query. The call is given up when `cancellation` is cancelled.
  asio::awaitable<http::Response> forward(client::HttpCall call, consul::Waiting waiting,
                                          client::Cancellation cancellation);

 private:
  asio::awaitable<client::HttpClient::Outcome> call_in_turn(client::HttpCall call,
                                                            client::Cancellation cancellation);
  asio::awaitable<client::HttpClient::Outcome> wait_for_change(client::HttpCall call, consul::Waiting waiting,
                                                               client::Cancellation cancellation);

  Cluster& cluster_;
  transport::Semaphore memory_{in_flight_bytes_max};
  // When a member dies, all its blocking queries need new connections. So many TLS handshakes at once would time out.
  transport::Semaphore turns_{client::HttpClient::kept_connections_max};
  // In an outage, calls that wait for a leader hold all of `turns_`. Reads that need no leader must not wait for them.
  transport::Semaphore leaderless_turns_{client::HttpClient::kept_connections_max};
};

}  // namespace bellwether::agent
