#include "api/kafka/groups/assignors.hpp"

#include <algorithm>
#include <map>
#include <queue>
#include <unordered_set>

#include "protocol/limits.hpp"

namespace bellwether::kafka {
namespace {

// Maps each topic to the positions of its subscribers in the input, in ascending order.
using Subscribers = std::map<const TopicTable::Topic*, std::vector<std::size_t>>;

void withhold_new_topics(const AssignorInput& input, Subscribers& subscribers) {
  std::unordered_set<const TopicTable::Topic*> in_use;
  for (const AssignorInput::Member& member : input.members) {
    for (const PartitionId id : member.record->target) {
      if (const auto* partition = input.topics->find(id)) in_use.insert(partition->topic);
    }
  }
  std::erase_if(subscribers, [&](const auto& entry) {
    return entry.first->partitions.front() > input.matched_up_to && !in_use.contains(entry.first);
  });
}

Subscribers subscribers_of(const AssignorInput& input) {
  Subscribers subscribers;
  for (std::size_t at = 0; at < input.members.size(); ++at) {
    const auto subscribe = [&](const TopicTable::Topic* topic) {
      if (topic == nullptr) return;
      std::vector<std::size_t>& members = subscribers[topic];
      if (members.empty() || members.back() != at) members.push_back(at);
    };
    const auto& [record, match] = input.members[at];
    for (const std::string& name : *record->names) subscribe(input.topics->find(name));
    if (record->regex.empty()) continue;
    for (const PartitionId id : match ? match->topics : record->target) {
      if (const auto* partition = input.topics->find(id)) subscribe(partition->topic);
    }
  }
  if (input.matched_up_to != any_partition) withhold_new_topics(input, subscribers);
  return subscribers;
}

Targets assign_ranges(const AssignorInput& input) {
  const auto rank = [&input](std::size_t at) {
    const MemberRecord& member = *input.members[at].record;
    return std::pair<bool, std::string_view>(!member.instance_id,
                                             member.instance_id ? *member.instance_id : member.member_id);
  };
  Targets targets(input.members.size());
  for (auto& [topic, members] : subscribers_of(input)) {
    std::ranges::sort(members, {}, rank);
    std::span<const PartitionId> rest = topic->partitions;
    for (std::size_t at = 0; !rest.empty(); ++at) {
      const std::size_t count = (rest.size() - 1) / (members.size() - at) + 1;
      std::ranges::copy(rest.first(count), std::back_inserter(targets[members[at]]));
      rest = rest.subspan(count);
    }
  }
  return targets;
}

class UniformAssignor {
 public:
  explicit UniformAssignor(const AssignorInput& input) : input_(input) {}

  Targets assign() && {
    std::unordered_set<PartitionId> kept;
    for (std::size_t member = 0; member < targets_.size(); ++member) {
      for (const PartitionId id : input_.members[member].record->target) {
        if (is_subscribed(member, id) && kept.insert(id).second) targets_[member].push_back(id);
      }
    }
    for (const auto& [topic, members] : subscribers_) {
      for (const PartitionId id : topic->partitions) {
        if (!kept.contains(id)) shortest_target(topic).push_back(id);
      }
    }
    while (!targets_.empty() && balance()) {
    }
    return std::move(targets_);
  }

 private:
  bool is_subscribed(std::size_t member, PartitionId id) const {
    const auto* partition = input_.topics->find(id);
    const auto found = subscribers_.find(partition == nullptr ? nullptr : partition->topic);
    return found != subscribers_.end() && std::ranges::binary_search(found->second, member);
  }

  std::vector<PartitionId>& shortest_target(const TopicTable::Topic* topic) {
    return targets_[std::ranges::min(subscribers_.at(topic), {},
                                     [this](std::size_t member) { return targets_[member].size(); })];
  }

  // Offers each partition once, and returns true if any has moved. The member with the most partitions goes first, so
  // that as few as possible move. It begins with its highest indexes, which spreads each topic over the members.
  bool balance() {
    const std::size_t fewest = std::ranges::min_element(targets_, {}, std::ranges::size)->size();
    // A donor has its number of partitions, how many of them it has not offered yet, and its position.
    std::priority_queue<std::tuple<std::size_t, std::size_t, std::size_t>> donors;
    for (std::size_t member = 0; member < targets_.size(); ++member) {
      std::ranges::stable_sort(targets_[member], {},
                               [this](PartitionId id) { return input_.topics->find(id)->index; });
      donors.emplace(targets_[member].size(), targets_[member].size(), member);
    }
    bool has_moved = false;
    while (!donors.empty() && std::get<0>(donors.top()) >= fewest + 2) {
      const auto [size, unoffered, member] = donors.top();
      donors.pop();
      std::vector<PartitionId>& own = targets_[member];
      PartitionId& offered = own[unoffered - 1];
      std::vector<PartitionId>& other = shortest_target(input_.topics->find(offered)->topic);
      if (other.size() + 2 <= own.size()) {
        other.push_back(std::exchange(offered, own.back()));
        own.pop_back();
        has_moved = true;
      }
      if (unoffered > 1) donors.emplace(own.size(), unoffered - 1, member);
    }
    return has_moved;
  }

  const AssignorInput& input_;
  const Subscribers subscribers_ = subscribers_of(input_);
  Targets targets_ = Targets(input_.members.size());
};

}  // namespace

std::string_view assignor_of(const std::vector<MemberRecordPtr>& members) {
  const auto votes = [&members](std::string_view name) {
    return std::ranges::count(members, name, &MemberRecord::assignor);
  };
  return votes(range_assignor) > votes(uniform_assignor) ? range_assignor : uniform_assignor;
}

// Comparing two subscribers of a partition costs about as much as parsing a byte.
Cost AssignorInput::cost() const {
  std::size_t subscriptions = 0;
  std::size_t targets = 0;
  for (const auto& [record, match] : members) {
    subscriptions += record->names->size() + (match ? match->topics.size() : 0);
    targets += record->target.size();
  }
  const std::size_t partitions =
      std::min(topics->partition_count(), subscriptions * bellwether::limits::log_parts_max) + targets;
  return {.records = members.size() + subscriptions + partitions / 2, .bytes = partitions * members.size()};
}

Targets assign_partitions(const AssignorInput& input) {
  Targets targets = input.assignor == range_assignor ? assign_ranges(input) : UniformAssignor(input).assign();
  for (std::vector<PartitionId>& target : targets) std::ranges::sort(target);
  return targets;
}

}  // namespace bellwether::kafka
