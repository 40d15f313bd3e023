// simulate/checks/topic_model.hpp: models the topics, their partitions and the sequence numbers of Kafka's producers from the decided
// entries. The model forgets nothing, and shares no code with state::Topics. A failed check throws Violation.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/entry.hpp"
#include "state/tables.hpp"

namespace bellwether::simulation {

class TopicModel {
 public:
  struct Placed {
    Offset offset = 0;
    std::uint32_t part = 0;
    std::uint64_t elsewhere = 0;
  };

  // Applies any entry, except for its batches. `new_id` is the id of a topic that the entry creates.
  void follow(const EntryContent& content, TopicId new_id);
  Placed place(const Group& group);

  Offset next_of_messages() const { return partitions_.at(messages_part).next; }
  TopicId id_of(const std::string& topic) const;  // no_log_id: it is not there
  std::optional<PartitionId> part_of(const std::string& topic, std::uint32_t number) const;
  bool has(PartitionId partition) const { return partitions_.contains(partition); }
  // Returns how many topics of that name were deleted.
  std::uint64_t removals_of(const std::string& topic) const;
  // Returns true if the producer has stored batches in the partition, and this number follows on the last one.
  bool is_next(const BatchNumber& number, PartitionId partition) const;
  // Returns the first live offset of each partition, generation and abort list (RT1).
  std::map<PartitionId, Offset> live_firsts() const;
  // Returns what the tables have otherwise, or an empty text.
  std::string difference(const state::Tables& tables) const;

 private:
  struct Partition {
    std::uint32_t number = 0;
    Offset first = 0;
    Offset next = 0;
    std::uint64_t messages = 0;
    // The newest generation comes first. Each replaces the offsets before its end.
    std::vector<std::pair<PartitionId, Offset>> generations;
    std::optional<Offset> pass_end;
  };
  struct Topic {
    TopicId id = no_log_id;
    std::vector<PartitionId> partitions;
    std::string configs = {};
  };

  void follow(const PassStep& step);
  void skip_lost_offsets(const ResetCluster& reset);
  void count_on(const Group& group);
  std::map<std::string, Topic>::iterator topic_with(TopicId id);

  std::map<std::string, Topic> topics_{{"messages", {messages_log, {messages_part}}}};
  std::map<PartitionId, Partition> partitions_{{messages_part, {}}};
  std::map<std::string, std::uint64_t> removals_;
  std::map<std::pair<std::uint64_t, PartitionId>, BatchNumber> next_numbers_;
  std::uint32_t partitions_made_ = 0;
  std::uint64_t total_ = 0;
  bool has_level_ = false;
  std::uint64_t leaderships_ = 0;
};
using LogModel = TopicModel;

}  // namespace bellwether::simulation
