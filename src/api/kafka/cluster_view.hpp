// api/kafka/cluster_view.hpp: the cluster and its logs in Kafka's words: brokers, the leader with its epoch, and the ids of topics (KA2).
// Threads: the I/O thread. A ClusterView is a value.
#pragma once

#include <asio/any_io_executor.hpp>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "api/kafka/call.hpp"
#include "api/kafka/wire.hpp"
#include "protocol/ids.hpp"
#include "state/logs.hpp"

namespace bellwether::kafka {

constexpr std::int32_t no_broker = -1;

struct Broker {
  std::int32_t id = no_broker;
  std::string host;
  std::int32_t port = -1;
};

struct ClusterView {
  std::string id;
  // A member is left out once it has stopped in order, or, while there is a leader, has not answered for limits::silent_broker_ms.
  // A member that knows no leader leaves itself out unless it is alone, so that clients do not ask for ever one that is cut off.
  // Members of older releases are left out, even the leader, because they would answer with a text.
  std::vector<Broker> brokers;
  // The leader is the controller, the leader of every part and the coordinator of every group.
  Broker leader;
  std::int32_t epoch = -1;
  // Every voter is a replica of every part. The leader stands first, which makes it Kafka's preferred leader.
  // A replica is in sync while it keeps up with the log, and offline while it does not answer this member.
  std::vector<std::int32_t> replicas;
  std::vector<std::int32_t> in_sync;
  std::vector<std::int32_t> offline;
};

// Writes the list of members as Metadata and DescribeCluster have it. No member has a rack, and the oldest Metadata has no such field.
void write_brokers(Wire& io, const ClusterView& view, bool with_racks);

// Returns the view with the addresses that the call's client can reach. The node has to be a member.
ClusterView view_of(const Call& call);

// Calls `then` once, maybe at once: with true when a majority has confirmed a leader and this member has all that was decided before
// (KA11), or with false when that has failed or has not happened within limits::leader_within. After false the connection is closed
// once the call is answered, so that the client turns to another member.
void with_leader(const CallPtr& call, const asio::any_io_executor& executor,
                 std::function<void(bool is_confirmed)> then);

Uuid uuid_of(LogId log);
// Returns no_log_id for what uuid_of() cannot have made.
LogId log_id_of(const Uuid& uuid);

// Returns nullopt if the log is null, or has no part with that number.
std::optional<PartId> part_of(const state::NamedLog* log, std::int32_t number);

}  // namespace bellwether::kafka
