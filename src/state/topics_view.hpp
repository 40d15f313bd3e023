// state/topics_view.hpp: a flat copy of the table of logs with what one member keeps of each part. A worker reckons from it how far
// behind the readers are (docs/internals/logs.md, LG12).
// Cost:    the copy looks once at each part.
// Threads: a view is made where the table lives, and is a value from then on.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "state/consumer_groups.hpp"
#include "state/topics.hpp"

namespace bellwether::state {

class TopicsView {
 public:
  struct Viewer {
    // Returns true if the viewer may learn of this log.
    std::function<bool(std::string_view topic)> may_name;
    // Returns the first offset of the part that this member can still read.
    std::function<Offset(PartitionId)> first_kept;
  };
  struct Topic {
    std::string name;
    bool may_be_named = false;
    // The log's parts begin here in the list of all parts.
    std::size_t first_partition = 0;
    std::uint64_t partitions = 0;
    std::uint64_t messages = 0;
    std::uint64_t kept_messages = 0;
    std::uint64_t bytes = 0;
    // A consumer group that has read nothing has this lag.
    std::uint64_t lag_max = 0;
    // So many offsets lie beyond the last stable offsets (TX9).
    std::uint64_t held_back = 0;
  };
  struct Partition {
    PartitionId id{};
    // The part's log stands here in logs().
    std::size_t topic = 0;
    Offset first = 0;
    Offset next = 0;
    OffsetGaps gaps = {};
    // Only markers and uncommitted records follow this offset, and they count for no lag (TX12).
    Offset committed_end = 0;
    // See state::Partition::deleted_end().
    Offset deleted_end = 0;

    // Returns how many kept messages a reader with this place has still to read.
    std::uint64_t kept_from(Offset committed) const;
  };

  // Making this index takes as long as the view itself, so it is left to the worker. The view has to outlive it.
  class Lags {
   public:
    explicit Lags(const TopicsView& view);
    // Returns how many messages the reader is behind in each log in which it has a place, by the log's position in logs(). In a part
    // where it has none it would begin with the oldest message, so all that is kept there counts.
    std::map<std::size_t, std::uint64_t> of(const ConsumerGroup& group) const;
    // Returns how many messages after the group's committed offsets were deleted, for the topics that have any.
    std::map<std::size_t, std::uint64_t> lost_by(const ConsumerGroup& group) const;

   private:
    const TopicsView& view_;
    std::unordered_map<PartitionId, const Partition*> by_id_;
  };

  TopicsView(const Topics& topics, const Viewer& viewer);

  // The logs stand in the order of their names, and the parts of each in the order of their numbers.
  const std::vector<Topic>& topics() const { return topics_; }
  std::span<const Partition> partitions_of(const Topic& topic) const {
    return std::span(partitions_).subspan(topic.first_partition, topic.partitions);
  }
  std::size_t partition_count() const { return partitions_.size(); }

 private:
  std::vector<Topic> topics_;
  std::vector<Partition> partitions_;
};

}  // namespace bellwether::state
