// state/topics.hpp: the topics of a cluster, their partitions, and the offsets of each partition (docs/internals/logs.md).
// Bounds:  limits::logs_max topics besides `messages`, with limits::parts_max partitions in total.
// Threads: none, no lock. A pointer into the table is valid until the next entry is applied.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "protocol/entry.hpp"
#include "protocol/topic_configs.hpp"
#include "protocol/topic_ids.hpp"
#include "state/partition.hpp"
#include "state/partition_table.hpp"

namespace bellwether {
class FieldReader;
class FieldWriter;
}  // namespace bellwether

namespace bellwether::state {

// A reset with an undated epoch advances each partition by this many offsets, except that of `messages` (LG13).
constexpr Offset offsets_passed_over = 1'000'000;
// No reset skips to this offset, because JavaScript and jq read numbers as doubles.
constexpr Offset offsets_end = Offset{1} << 53;

struct Topic {
  TopicId id = no_log_id;
  std::string name;
  // If this is 0, only the nodes' retention applies.
  std::uint64_t retain_ms = 0;
  std::vector<PartitionId> partitions;
  // protocol/topic_configs.hpp has the format.
  std::string configs = {};
  // This hash of the cluster's name makes the topic's id unique among clusters. It is 0 for a topic from before configs_level.
  std::uint64_t origin = 0;
  // The policy follows from the configs.
  TopicPolicy policy = {};
};
using NamedLog = Topic;

// The list has the end offset of each partition except that of `messages`, ascending by partition id.
using NextOffsets = std::vector<std::pair<PartitionId, Offset>>;

class Topics {
 public:
  using ByName = std::map<std::string, Topic, std::less<>>;

  Topics();

  // These functions return null if there is no such topic or partition. The topic `messages` always exists.
  const Topic* find(std::string_view name) const;
  const Topic* find(TopicId id) const;
  const Partition* find(PartitionId id) const;
  const ByName& all() const { return by_name_; }
  const Partition& messages() const { return messages_; }
  const PartitionTable& partitions() const { return partitions_; }
  // Returns the number of partitions in all topics except `messages`.
  std::size_t named_partitions() const { return partitions_.size(); }
  // Returns a number that grows whenever partitions are created or deleted.
  std::uint64_t partition_changes() const { return 2 * std::uint64_t{next_partition_} - partitions_.size(); }
  NextOffsets next_offsets() const;
  // Returns the same list with `messages` at its end, which is the order of ResetCluster::skips.
  NextOffsets ends_of_all() const;
  bool has_room_for(std::size_t more_topics, std::size_t more_partitions) const;
  // Returns how many offsets all partitions have used, including deleted partitions. This count gives all batches one order.
  std::uint64_t total() const { return total_; }

  // Returns true if the batch has the next step of a partition that compacts (RT14, RT15).
  bool may_copy(const Batch& batch) const;
  // Returns true if the reset lists no skips, or one for each partition that keeps it below `offsets_end`.
  bool may_skip(const ResetCluster& reset) const;

  // These functions return false, and change nothing, for a change that no leader would have appended here.
  bool set(const SetLog& change, TopicId id_if_new, std::uint64_t origin_if_new = 0,
           std::uint64_t time_ms = 0);
  bool remove(const RemoveLog& removal);
  bool trim(const TrimLog& trimming);
  bool copy(const Batch& batch);
  // Advances the batch's partition past the batch and returns the partition. Returns null if the batch is not at a partition's end.
  const Partition* place(const Group& group, bool counts_bytes);
  void pass_over_lost_offsets(bool records_gaps, const ResetCluster& reset);
  // Lets Transactions keep its three fields of a partition. Returns null if the topic was deleted.
  Partition* find_for_transactions(PartitionId id) { return partitions_.find(id); }

  // state_encoding.hpp has the format. The three decode functions are for a table that has only an empty `messages`.
  void encode(FieldWriter& out) const;
  void decode_messages(Offset next_offset) { total_ = messages_.next = next_offset; }
  bool decode(FieldReader& in);
  bool decode_messages_gaps(FieldReader& in) { return messages_.gaps.decode(in, messages_.next); }
  // These two handle what configs_level adds to the table.
  void encode_additions(FieldWriter& out) const;
  bool decode_additions(FieldReader& in);
  // These two handle what retention_level adds.
  void encode_copies(FieldWriter& out) const;
  bool decode_copies(FieldReader& in);
  // These two handle what transactions add.
  void encode_transaction_ends(FieldWriter& out) const;
  bool decode_transaction_ends(FieldReader& in);
  // These two handle what transaction_details_level adds.
  void encode_empty_ranges(FieldWriter& out) const;
  bool decode_empty_ranges(FieldReader& in);

 private:
  bool decode_topic(FieldReader& in, const std::string& name);

  ByName by_name_;
  std::unordered_map<TopicId, std::string> names_;
  // This partition is kept separately, so that a cluster with only one topic needs no lookup.
  Partition messages_;
  PartitionTable partitions_;
  std::uint32_t next_partition_ = 1;
  std::uint64_t total_ = 0;
};
using Logs = Topics;

}  // namespace bellwether::state
