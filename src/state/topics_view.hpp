// state/topics_view.hpp: a flat copy of the table of topics, with the offsets that one member retains of each partition. A worker
// computes the lag of consumer groups from it (docs/internals/logs.md, LG12).
// Cost:    the copy looks once at each partition.
// Threads: a view is made where the table lives, and is a value from then on.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "state/consumer_groups.hpp"
#include "state/queue_ages.hpp"
#include "state/topics.hpp"

namespace bellwether::state {

class TopicsView {
 public:
  // Kafka's classic protocol assigns topics by name, and its consumer protocol assigns partitions by id.
  struct Assignment {
    std::vector<std::string> topics = {};
    std::vector<PartitionId> partitions = {};
  };
  // Returns what the group's members are assigned. Any thread may call it, and its cost is linear in
  // ConsumerGroup::bytes().
  using AssignedTopics = std::function<Assignment(const ConsumerGroup&)>;
  struct Viewer {
    // Returns true if the viewer may learn of this topic.
    std::function<bool(std::string_view topic)> may_name;
    // Returns the first offset of the partition that this member can still read.
    std::function<Offset(PartitionId)> first_kept;
    AssignedTopics assigned_topics = {};
    // Without the ages, all jobs of share groups count as due.
    QueueAgesPtr queue_ages = {};
  };
  struct Topic {
    std::string name;
    bool may_be_named = false;
    // The topic's partitions begin here in the list of all partitions.
    std::size_t first_partition = 0;
    std::uint64_t partitions = 0;
    std::uint64_t messages = 0;
    std::uint64_t kept_messages = 0;
    std::uint64_t bytes = 0;
    // A consumer group that has read nothing has this lag.
    std::uint64_t lag_max = 0;
    // This many offsets lie beyond the last stable offsets (TX9).
    std::uint64_t held_back = 0;
  };
  struct Partition {
    PartitionId id{};
    // This is the position of the partition's topic in topics().
    std::size_t topic = 0;
    Offset first = 0;
    Offset next = 0;
    OffsetGaps gaps = {};
    // Only markers and uncommitted records follow this offset, and they count for no lag (TX12).
    Offset committed_end = 0;
    // See state::Partition::deleted_end().
    Offset deleted_end = 0;
    // These are the view's ages, which may be null.
    const QueueAges* queue_ages = nullptr;

    // Returns how many retained messages a consumer group with this committed offset has yet to read.
    std::uint64_t kept_from(Offset committed) const;
  };

  // Making this index takes as long as the view itself, so it is left to the worker. The view has to outlive it.
  class Lags {
   public:
    explicit Lags(const TopicsView& view);
    // Returns the group's lag in each topic in which it has a committed offset or an assignment, by the topic's position in topics(). In a partition
    // without a committed offset the group would begin with the oldest message, so all retained messages count.
    // Jobs that are not due are no lag (QU26).
    std::map<std::size_t, std::uint64_t> of(const ConsumerGroup& group) const;
    // Returns how many messages after the group's committed offsets were deleted, for the topics that have any.
    std::map<std::size_t, std::uint64_t> lost_by(const ConsumerGroup& group) const;
    // Returns the positions of the topics that the group's members are assigned.
    std::set<std::size_t> assigned_to(const ConsumerGroup& group) const;
    // Returns null if the partition's topic was deleted.
    const Partition* find(PartitionId id) const;
    const TopicsView& view() const { return view_; }

   private:
    std::map<std::size_t, std::uint64_t> due_jobs_of(const ConsumerGroup& group) const;

    const TopicsView& view_;
    std::unordered_map<PartitionId, const Partition*> by_id_;
  };

  TopicsView(const Topics& topics, const Viewer& viewer);

  // The topics are sorted by name, and the partitions of each topic by number.
  const std::vector<Topic>& topics() const { return topics_; }
  std::span<const Partition> partitions_of(const Topic& topic) const {
    return std::span(partitions_).subspan(topic.first_partition, topic.partitions);
  }
  std::size_t partition_count() const { return partitions_.size(); }
  const QueueAges* queue_ages() const { return queue_ages_.get(); }

 private:
  AssignedTopics assigned_topics_;
  QueueAgesPtr queue_ages_;
  std::vector<Topic> topics_;
  std::vector<Partition> partitions_;
};

}  // namespace bellwether::state
