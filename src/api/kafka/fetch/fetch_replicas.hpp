// api/kafka/fetch/fetch_replicas.hpp: decides which node serves a consumer that names its rack (KIP-392, KA17).
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>
#include <vector>

#include "service/topic_service.hpp"

namespace bellwether::kafka {

enum class FetchRole {
  leader,
  // This node is a follower in the consumer's rack, and in sync.
  follower,
  // This follower sends the consumer back to the leader. After an error, some clients would stay here for minutes.
  other_follower,
  none,
};

FetchRole role_for(std::string_view rack, const service::TopicService& topics);

// Each connection to the leader has one of these.
class FetchRedirects {
 public:
  // The seed spreads consumers over the nodes of a rack.
  explicit FetchRedirects(std::uint64_t seed) : seed_(seed) {}

  // Returns the follower that the consumer should read from, or `nobody`.
  NodeId choose(std::string_view rack, const service::TopicService& topics,
                std::chrono::steady_clock::time_point now);
  // A partition that comes back soon could not be read at the follower, so the leader serves it.
  bool was_redirected(PartitionId id) const { return !redirected_.empty() && redirected_[bit_of(id)]; }
  void on_redirected(PartitionId id);

 private:
  // A partition that shares its bit with another one merely stays at the leader for a while.
  static constexpr std::size_t bits = 16'384;
  static std::size_t bit_of(PartitionId id) { return number(id) % bits; }

  const std::uint64_t seed_;
  std::vector<bool> redirected_;
  std::chrono::steady_clock::time_point cleared_at_;
};

}  // namespace bellwether::kafka
