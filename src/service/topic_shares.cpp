#include "service/topic_shares.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "protocol/limits.hpp"

namespace bellwether::service {
namespace {

// Returns the shortest prefix by which the grant may create the topic. Returns an empty text if the grant is for all topics,
// or names only this one.
std::string_view holder_of_topic(const access::Grant& grant, std::string_view name) {
  std::optional<std::string_view> shortest;
  for (const access::Right right : {access::Right::append, access::Right::manage}) {
    for (std::string_view pattern : grant.names(right)) {
      if (!pattern.ends_with('*')) continue;
      pattern.remove_suffix(1);
      if (name.starts_with(pattern) && (!shortest || pattern.size() < shortest->size())) shortest = pattern;
    }
  }
  return shortest.value_or("");
}

}  // namespace

struct TopicShares::InFlight {
  // Each request wants its topic to have so many partitions. Requests for the same topic overlap.
  std::map<std::string, std::multiset<std::uint64_t>, std::less<>> wanted;
  std::uint64_t partitions = 0;
};

TopicShares::TopicShares(Cluster cluster)
    : cluster_(std::move(cluster)), in_flight_(std::make_shared<InFlight>()) {}

Reply<Reservation> TopicShares::reserve(const access::Grant* grant, const ChangeTopicRequest& change) {
  using enum ChangeTopicRequest::Action;
  if (grant == nullptr || (change.action != ensure && change.action != make && change.action != set))
    return nullptr;
  if (cluster_.topics().find(change.log) != nullptr)
    return change.action == set && change.parts ? reserve(*grant, change.log, *change.parts) : nullptr;
  return reserve(*grant, change.log, change.parts.value_or(cluster_.default_partitions));
}

Reply<Reservation> TopicShares::reserve(const access::Grant* grant, const Destination& to) {
  if (grant == nullptr || cluster_.topics().find(to.name()) != nullptr) return nullptr;
  return reserve(*grant, to.name(), cluster_.default_partitions);
}

Reply<Reservation> TopicShares::reserve(const access::Grant& grant, std::string_view name,
                                        std::uint64_t partitions) {
  const std::string_view prefix = holder_of_topic(grant, name);
  const state::Topics& topics = cluster_.topics();
  const state::Topic* topic = topics.find(name);
  std::uint64_t had = topic == nullptr ? 0 : topic->partitions.size();
  // The leader refuses an invalid request, or one beyond the cluster's own limits, with the better reason.
  if (prefix.empty() || partitions <= had || partitions > limits::log_parts_max || !is_log_name(name) ||
      !topics.has_room_for(had == 0 ? 1 : 0, partitions - had))
    return nullptr;
  if (const auto same = in_flight_->wanted.find(name); same != in_flight_->wanted.end())
    had = std::max(had, *same->second.rbegin());
  const std::uint64_t more_topics = had == 0 ? 1 : 0;
  const std::uint64_t more_partitions = left_after(partitions, had);
  if (more_partitions > 0 && !is_far_from_limits(more_partitions)) {
    const Uses uses = uses_of(prefix);
    if (!uses.topics.allows(more_topics))
      return std::unexpected(refuse(UsedUpShare::Of::topics, prefix, uses.topics, more_topics));
    if (!uses.partitions.allows(more_partitions))
      return std::unexpected(refuse(UsedUpShare::Of::partitions, prefix, uses.partitions, more_partitions));
    if (!uses.topics.allows_at_all_members(more_topics, cluster_.members()) ||
        !uses.partitions.allows_at_all_members(more_partitions, cluster_.members()))
      return std::unexpected(too_much_in_flight(std::string(prefix)));
  }
  const auto entry = in_flight_->wanted.try_emplace(std::string(name)).first;
  entry->second.insert(partitions);
  in_flight_->partitions += partitions;
  return Reservation(in_flight_.get(), [in_flight = in_flight_, entry, partitions](void*) {
    in_flight->partitions -= partitions;
    entry->second.erase(entry->second.find(partitions));
    if (entry->second.empty()) in_flight->wanted.erase(entry);
  });
}

// Returns true if the request would pass even if its holder had everything.
bool TopicShares::is_far_from_limits(std::uint64_t more_partitions) const {
  const auto allows = [this](std::uint64_t max, std::uint64_t existing, std::uint64_t in_flight,
                             std::uint64_t more) {
    return ShareUse{max, existing + in_flight, existing + in_flight, in_flight}.allows_at_all_members(
        more, cluster_.members());
  };
  const state::Topics& topics = cluster_.topics();
  return allows(limits::logs_max, topics.all().size() - 1, in_flight_->wanted.size(), 1) &&
         allows(limits::parts_max, topics.named_partitions(), in_flight_->partitions, more_partitions);
}

TopicShares::Uses TopicShares::uses_of(std::string_view prefix) const {
  const state::Topics& topics = cluster_.topics();
  Uses uses{{limits::logs_max, topics.all().size() - 1}, {limits::parts_max, topics.named_partitions()}};
  for (auto next = topics.all().lower_bound(prefix);
       next != topics.all().end() && next->first.starts_with(prefix); ++next) {
    if (next->second.id == messages_log) continue;
    ++uses.topics.held;
    uses.partitions.held += next->second.partitions.size();
  }
  // The table may show a request that is not answered yet, which must not count twice.
  for (const auto& [name, wanted] : in_flight_->wanted) {
    const auto add = [is_own = name.starts_with(prefix)](ShareUse& use, std::uint64_t more) {
      use.used += more;
      use.held += is_own ? more : 0;
      use.in_flight += is_own ? more : 0;
    };
    const state::Topic* topic = topics.find(name);
    add(uses.topics, topic == nullptr ? 1 : 0);
    add(uses.partitions, left_after(*wanted.rbegin(), topic == nullptr ? 0 : topic->partitions.size()));
  }
  return uses;
}

ErrorAnswer TopicShares::refuse(UsedUpShare::Of of, std::string_view prefix, const ShareUse& use,
                                std::uint64_t more) {
  const std::string cause = "the prefix " + std::string(prefix) + " has " + std::to_string(use.held) +
                            " of the cluster's " + std::to_string(use.max) +
                            (of == UsedUpShare::Of::topics ? " topics" : " partitions") + ", and the last " +
                            std::to_string(share_to_leave(use.held + more)) + " are kept for other prefixes";
  refused_.note({of, std::string(prefix), cause}, more, RefusedHolders::Clock::now());
  return refusal(ErrorCode::log_limit, cause, "nothing was changed; delete the topics that are not needed");
}

std::vector<UsedUpShare> TopicShares::used_up() const {
  const auto is_allowed = [this](const UsedUpShare& share, std::uint64_t more) {
    const Uses uses = uses_of(share.holder);
    return (share.of == UsedUpShare::Of::topics ? uses.topics : uses.partitions).allows(more);
  };
  return refused_.list(is_allowed, RefusedHolders::Clock::now());
}

}  // namespace bellwether::service
