#include "api/kafka/fetch/fetch_replicas.hpp"

#include <algorithm>

namespace bellwether::kafka {

FetchRole role_for(std::string_view rack, const service::TopicService& topics) {
  const auto leadership = topics.leadership();
  if (leadership.is_here()) return FetchRole::leader;
  if (rack.empty() || leadership.leader == nobody) return FetchRole::none;
  const auto self = topics.state_of(leadership.self);
  if (self.rack == rack && self.is_in_sync) return FetchRole::follower;
  const auto has_rack = [&](NodeId voter) { return !topics.state_of(voter).rack.empty(); };
  return std::ranges::any_of(topics.voters(), has_rack) ? FetchRole::other_follower : FetchRole::none;
}

// Learners are left out, because the Java client reads only from the replicas that Metadata lists.
NodeId FetchRedirects::choose(std::string_view rack, const service::TopicService& topics,
                              std::chrono::steady_clock::time_point now) {
  if (rack.empty()) return nobody;
  if (redirected_.empty() || now - cleared_at_ >= std::chrono::minutes(1)) {
    cleared_at_ = now;
    redirected_.clear();
  }
  const NodeId self = topics.leadership().self;
  std::vector<NodeId> candidates = topics.voters();
  std::erase_if(candidates, [&](NodeId voter) {
    const auto state = topics.state_of(voter);
    return state.rack != rack || (voter != self && (!state.is_in_sync || state.has_stopped));
  });
  const NodeId chosen = candidates.empty() ? self : candidates[seed_ % candidates.size()];
  return chosen == self ? nobody : chosen;
}

void FetchRedirects::on_redirected(PartitionId id) {
  redirected_.resize(bits);
  redirected_[bit_of(id)] = true;
}

}  // namespace bellwether::kafka
