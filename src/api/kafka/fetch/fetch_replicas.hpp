// api/kafka/fetch/fetch_replicas.hpp: decides which node serves each partition of a consumer (KIP-392, KA17 and KA20).
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <span>
#include <string_view>
#include <vector>

#include "api/kafka/client_software.hpp"
#include "service/topic_service.hpp"

namespace bellwether::kafka {

struct FetchingClient {
  std::string_view rack = {};
  ClientSoftware software = {};
  // The consumer has last named this epoch. With an older one, it takes this node for the leader.
  std::int32_t leader_epoch = -1;
  // See Client.
  bool is_local = false;
  bool is_inside = false;
};

enum class FetchRole {
  leader,
  // This follower is in sync, and the leader would send the consumer here.
  follower,
  // This follower sends the consumer back to the leader. After an error, some clients would stay here for minutes.
  other_follower,
  none,
};

FetchRole role_for(const FetchingClient& client, const service::TopicService& topics);

// The leader divides a consumer's partitions among these followers and itself.
struct ReadReplicas {
  std::vector<NodeId> followers;
  // See TopicService::Spreading.
  double own_weight = 0;
  // Otherwise the uplink is full, which only partitions with unread messages can relieve.
  bool is_by_rack = false;
};

ReadReplicas replicas_for(const FetchingClient& client, const service::TopicService& topics);

// All connections of a node share one dealer, so that the division is even however they divide the partitions.
class PartitionDealer {
 public:
  static constexpr int tickets = 255;

  // Returns a number from 1 to `tickets`. Those of any run of calls lie evenly over that range.
  std::uint8_t next_ticket();
  NodeId next_of(std::span<const NodeId> followers);

 private:
  double position_ = 0;
  std::uint64_t turn_ = 0;
  std::map<NodeId, std::uint64_t> last_turns_;
};

// Each connection to the leader has one of these.
class FetchRedirects {
 public:
  using Time = std::chrono::steady_clock::time_point;

  void on_request(Time now);
  // Returns true if the partition should move. The leader keeps `own_share` of all partitions, and always the same ones.
  bool moves(PartitionId id, double own_share, PartitionDealer& dealer);
  void on_redirected(PartitionId id, Time now);

 private:
  // A partition that shares its slot with another one merely stays at the leader for a while.
  static constexpr std::size_t slots = 4'096;
  static constexpr std::chrono::minutes pause_min{1};
  static constexpr std::chrono::minutes pause_max{32};

  std::vector<std::uint8_t> tickets_;
  // A partition that comes back soon could not be read at the follower, so the leader serves it for the rest of the pause.
  std::vector<bool> redirected_;
  bool has_returned_ = false;
  Time redirected_at_;
  std::chrono::minutes pause_ = pause_min;
};

}  // namespace bellwether::kafka
