// api/kafka/cluster_view.hpp: the cluster in Kafka's terms: brokers, leader, epoch and topic ids (KA2).
// Threads: the I/O thread. A ClusterView is a value.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "api/kafka/request_context.hpp"
#include "api/kafka/wire.hpp"
#include "protocol/topic_ids.hpp"
#include "service/topic_reads.hpp"
#include "state/topics.hpp"

namespace bellwether::kafka {

constexpr std::int32_t no_broker = -1;

struct Broker {
  std::int32_t node_id = no_broker;
  std::string host;
  std::int32_t port = -1;
  std::optional<std::string> rack = {};
};

// The leader comes first, which makes it the preferred leader. A replica is in sync while it keeps up with the log, and
// offline while this node cannot reach it.
struct Replicas {
  std::vector<std::int32_t> replica_nodes;
  std::vector<std::int32_t> isr_nodes;
  std::vector<std::int32_t> offline_replicas;

  // Returns exactly `factor` replicas, or all of them for 0. Missing voters are shown as offline replicas (KA19).
  Replicas with_factor(std::size_t factor) const;
};

struct ClusterView {
  std::string cluster_id;
  // A node is omitted after a clean shutdown or, while there is a leader, after limits::silent_broker_ms of
  // silence. For Java it is omitted as soon as it has failed. A node that knows no leader omits itself unless it is
  // alone, so that clients do not keep asking an isolated node.
  std::vector<Broker> brokers;
  // The leader is the controller, the leader of every partition and the coordinator of every group.
  Broker leader;
  std::int32_t leader_epoch = -1;
  // All voters are listed here.
  Replicas replicas;
};

// Writes the `brokers` of Metadata and DescribeCluster. Metadata v0 lacks the rack.
void write_brokers(Wire& io, const ClusterView& view, bool with_racks);

// Returns the view with addresses that the request's client can reach. The node must be a cluster member.
ClusterView view_of(const RequestContext& context);

// Calls `then` once, possibly at once. It passes true when a majority has confirmed a leader and this node
// has everything committed before (KA11), and false after a failure or limits::leader_timeout. After false
// the connection is closed once the response is sent, so that the client turns to another broker.
void with_leader(const ContextPtr& context, std::function<void(bool is_confirmed)> then);

Uuid uuid_of(const state::Topic& topic);
// Returns null if no topic has this id.
const state::Topic* find_topic(const state::Topics& topics, const Uuid& uuid);

// Returns the offset that clients are told for a position in a partition. They count messages by subtracting
// offsets, so a position in a gap (LG13) is shown next to a message: the one after the gap if the client can read one.
std::int64_t shown_offset(const state::Topics& topics, PartitionId partition, Offset position,
                          service::Isolation isolation = service::Isolation::uncommitted);

// Returns nullopt if the topic is null or has no such partition.
std::optional<PartitionId> find_partition(const state::Topic* topic, std::int32_t partition_index);

}  // namespace bellwether::kafka
