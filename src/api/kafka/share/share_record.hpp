// api/kafka/share/share_record.hpp: what the store keeps of a share group's members and topics, in
// state::GroupAssignment::encoded_members. docs/internals/share-groups.md has the format.
// Threads: values.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "api/kafka/groups/consumer_record.hpp"
#include "api/kafka/groups/topic_table.hpp"

namespace bellwether::kafka {

struct SubscribedTopic {
  // The topic's partitions before this id have been given a start. It is 0 if there was no such topic.
  PartitionId started_end{};
  // The partitions have last changed in this group epoch.
  std::int32_t epoch = 0;
  // The starts were last checked at this TopicTable::version(). The value is not stored, because a reset may delete them.
  std::uint64_t checked_at = 0;
};
// The map has every name to which the group has subscribed, also if no member does so now (QU5).
using SubscribedTopics = std::map<std::string, SubscribedTopic, std::less<>>;

// Sorted names mostly follow each other in the map, so the entry after `previous` is tried before a search (CA1).
SubscribedTopics::const_iterator find_after(const SubscribedTopics& topics,
                                            SubscribedTopics::const_iterator previous, std::string_view name);

struct ShareGroupRecord {
  SubscribedTopics topics;
  // The members have no lists of partitions, because their assignment follows from the topics.
  GroupRecord group;

  // Returns the names to which any member subscribes.
  std::vector<std::string> names_in_use() const;
};

// Returns all partitions of the member's topics that have a start (QU4).
std::vector<TopicTable::Indexes> share_assignment(const MemberRecord& member,
                                                  const SubscribedTopics& subscribed,
                                                  const TopicTable& topics);

std::string encode_share_record(const SubscribedTopics& topics, const GroupRecord& group);
// Returns an empty record for null, or if the bytes have another format.
ShareGroupRecord decode_share_record(const state::GroupAssignment* stored);

}  // namespace bellwether::kafka
