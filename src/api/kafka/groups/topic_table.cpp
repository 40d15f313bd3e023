#include "api/kafka/groups/topic_table.hpp"

#include <algorithm>
#include <map>

namespace bellwether::kafka {

TopicTable::TopicTable(std::vector<Topic> topics, std::uint64_t version)
    : topics_(std::move(topics)), version_(version) {
  std::size_t count = 0;
  for (const Topic& topic : topics_) {
    by_id_.push_back(&topic);
    count += topic.partitions.size();
  }
  // In the order of their creation, the topics list their partitions by id, unless some were added later (CA1).
  std::ranges::sort(by_id_, {}, [](const Topic* topic) {
    return topic->partitions.empty() ? PartitionId{} : topic->partitions.front();
  });
  partitions_.reserve(count);
  for (const Topic* topic : by_id_) {
    std::int32_t index = 0;
    for (const PartitionId id : topic->partitions) partitions_.push_back({id, index++, topic});
  }
  if (!std::ranges::is_sorted(partitions_, {}, &Partition::id))
    std::ranges::sort(partitions_, {}, &Partition::id);
  std::ranges::sort(by_id_, {}, &Topic::id);
}

const TopicTable::Topic* TopicTable::find(std::string_view name) const {
  const auto found = std::ranges::lower_bound(topics_, name, std::less<>(), &Topic::name);
  return found != topics_.end() && found->name == name ? &*found : nullptr;
}

const TopicTable::Topic* TopicTable::find(const Uuid& id) const {
  const auto found = std::ranges::lower_bound(by_id_, id, {}, &Topic::id);
  return found != by_id_.end() && (*found)->id == id ? *found : nullptr;
}

const TopicTable::Partition* TopicTable::find(PartitionId id) const {
  const auto found = std::ranges::lower_bound(partitions_, id, {}, &Partition::id);
  return found != partitions_.end() && found->id == id ? &*found : nullptr;
}

std::vector<TopicTable::Indexes> TopicTable::by_topic(std::span<const PartitionId> partitions) const {
  std::map<const Topic*, std::vector<std::int32_t>> grouped;
  for (const PartitionId id : partitions) {
    if (const Partition* partition = find(id)) grouped[partition->topic].push_back(partition->index);
  }
  std::vector<Indexes> listed;
  listed.reserve(grouped.size());
  for (auto& [topic, indexes] : grouped) listed.push_back({topic, std::move(indexes)});
  return listed;
}

}  // namespace bellwether::kafka
