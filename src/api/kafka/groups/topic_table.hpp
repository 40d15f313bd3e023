// api/kafka/groups/topic_table.hpp: an immutable copy of the topics and their partitions, which groups share with workers.
// Threads: any.
#pragma once

#include <limits>
#include <memory>
#include <span>
#include <string>
#include <type_traits>
#include <vector>

#include "api/kafka/wire.hpp"
#include "protocol/topic_ids.hpp"

namespace bellwether::kafka {

// Partition ids rise in the order of creation, so no partition is newer than this bound.
constexpr PartitionId any_partition{std::numeric_limits<std::underlying_type_t<PartitionId>>::max()};

class TopicTable {
 public:
  struct Topic {
    std::string name;
    Uuid id{};
    std::vector<PartitionId> partitions;
  };
  struct Partition {
    PartitionId id{};
    std::int32_t index = 0;
    const Topic* topic = nullptr;
  };
  struct Indexes {
    const Topic* topic = nullptr;
    std::vector<std::int32_t> partitions;
  };

  // The topics must be sorted by name. A table with other topics or partitions has another version, and none has 0.
  TopicTable(std::vector<Topic> topics, std::uint64_t version);
  TopicTable(const TopicTable&) = delete;
  TopicTable& operator=(const TopicTable&) = delete;

  std::uint64_t version() const { return version_; }
  const std::vector<Topic>& topics() const { return topics_; }
  std::size_t partition_count() const { return partitions_.size(); }
  PartitionId newest_partition() const { return partitions_.empty() ? PartitionId{} : partitions_.back().id; }
  // These three return null for what does not exist.
  const Topic* find(std::string_view name) const;
  const Topic* find(const Uuid& id) const;
  const Partition* find(PartitionId id) const;
  // Leaves out the partitions that do not exist.
  std::vector<Indexes> by_topic(std::span<const PartitionId> partitions) const;

 private:
  const std::vector<Topic> topics_;
  const std::uint64_t version_;
  std::vector<const Topic*> by_id_;
  std::vector<Partition> partitions_;
};

using TopicTablePtr = std::shared_ptr<const TopicTable>;

}  // namespace bellwether::kafka
