#include "api/kafka/fetch/fetch_replicas.hpp"

#include <algorithm>
#include <cmath>
#include <numbers>
#include <utility>

namespace bellwether::kafka {
namespace {

bool has_voter_in(std::string_view rack, const service::TopicService& topics) {
  return !rack.empty() && std::ranges::any_of(topics.voters(), [&](NodeId voter) {
    return topics.state_of(voter).rack == rack;
  });
}

bool can_be_spread(const FetchingClient& client, const service::TopicService::Leadership& leadership) {
  return client.software.returns_from_follower && client.leader_epoch >= 0 &&
         client.leader_epoch == leadership.epoch;
}

}  // namespace

FetchRole role_for(const FetchingClient& client, const service::TopicService& topics) {
  const auto leadership = topics.leadership();
  if (leadership.is_here()) return FetchRole::leader;
  if (leadership.leader == nobody) return FetchRole::none;
  const auto self = topics.state_of(leadership.self);
  if (!client.rack.empty() && self.rack == client.rack && self.is_in_sync) return FetchRole::follower;
  if (can_be_spread(client, leadership) && !has_voter_in(client.rack, topics))
    return self.takes_consumers ? FetchRole::follower : FetchRole::other_follower;
  const auto has_rack = [&](NodeId voter) { return !topics.state_of(voter).rack.empty(); };
  return !client.rack.empty() && std::ranges::any_of(topics.voters(), has_rack) ? FetchRole::other_follower
                                                                                : FetchRole::none;
}

// Learners are left out, because the Java client reads only from the replicas that Metadata lists.
ReadReplicas replicas_for(const FetchingClient& client, const service::TopicService& topics) {
  const auto spreading = topics.spreading();
  ReadReplicas replicas;
  replicas.is_by_rack = has_voter_in(client.rack, topics);
  if (!replicas.is_by_rack && !(spreading && can_be_spread(client, topics.leadership()))) return replicas;
  const auto [own_weight, is_forced] = spreading.value_or(service::TopicService::Spreading());
  for (const NodeId voter : topics.voters()) {
    const auto state = topics.state_of(voter);
    if (replicas.is_by_rack && state.rack != client.rack) continue;
    // A tunnel or a published port may lead to the leader alone.
    const bool is_direct = !client.is_local && (client.is_inside || state.outside_address.empty());
    if (!replicas.is_by_rack && !is_forced && !is_direct) return {};
    if (voter == topics.leadership().self) {
      replicas.own_weight = own_weight;
    } else if (state.is_in_sync && !state.has_stopped && (replicas.is_by_rack || state.takes_consumers)) {
      replicas.followers.push_back(voter);
    }
  }
  return replicas;
}

// Each multiple of the golden ratio falls into one of the largest gaps that the earlier ones have left.
std::uint8_t PartitionDealer::next_ticket() {
  position_ = std::fmod(position_ + std::numbers::phi, 1.0);
  return static_cast<std::uint8_t>(1 + static_cast<int>(position_ * tickets));
}

NodeId PartitionDealer::next_of(std::span<const NodeId> followers) {
  const NodeId chosen = std::ranges::min(followers, {}, [this](NodeId id) { return last_turns_[id]; });
  last_turns_[chosen] = ++turn_;
  return chosen;
}

// Each attempt interrupts a consumer that cannot reach the followers, so the attempts become rarer.
void FetchRedirects::on_request(Time now) {
  if (redirected_.empty() || now - redirected_at_ < pause_) return;
  redirected_.clear();
  pause_ = std::exchange(has_returned_, false) ? std::min(2 * pause_, pause_max) : pause_min;
}

bool FetchRedirects::moves(PartitionId id, double own_share, PartitionDealer& dealer) {
  const std::size_t slot = number(id) % slots;
  if (!redirected_.empty() && redirected_[slot]) {
    has_returned_ = true;
    return false;
  }
  tickets_.resize(slots);
  if (tickets_[slot] == 0) tickets_[slot] = dealer.next_ticket();
  return tickets_[slot] > own_share * PartitionDealer::tickets;
}

void FetchRedirects::on_redirected(PartitionId id, Time now) {
  if (redirected_.empty()) redirected_at_ = now;
  redirected_.resize(slots);
  redirected_[number(id) % slots] = true;
}

}  // namespace bellwether::kafka
