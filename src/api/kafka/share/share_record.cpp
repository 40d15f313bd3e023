#include "api/kafka/share/share_record.hpp"

#include <set>

namespace bellwether::kafka {
namespace {

// The versions 0 and 1 belong to the two protocols of consumer groups.
constexpr std::int16_t share_record_version = 2;

struct EncodedSubscribedTopic {
  std::string_view name;
  std::int32_t started_end = 0;
  std::int32_t epoch = 0;

  void fields(Wire& io) {
    io.field(name);
    io.field(started_end);
    io.field(epoch);
  }
};

}  // namespace

SubscribedTopics::const_iterator find_after(const SubscribedTopics& topics,
                                            SubscribedTopics::const_iterator previous,
                                            std::string_view name) {
  return previous != topics.end() && ++previous != topics.end() && previous->first == name
             ? previous
             : topics.find(name);
}

std::vector<std::string> ShareGroupRecord::names_in_use() const {
  std::set<const void*> seen;
  std::set<std::string_view> names;
  for (const MemberRecordPtr& member : group.members) {
    if (seen.insert(member->names.get()).second) names.insert(member->names->begin(), member->names->end());
  }
  return {names.begin(), names.end()};
}

std::vector<TopicTable::Indexes> share_assignment(const MemberRecord& member,
                                                  const SubscribedTopics& subscribed,
                                                  const TopicTable& topics) {
  std::vector<TopicTable::Indexes> assignment;
  auto known = subscribed.end();
  for (const std::string& name : *member.names) {
    known = find_after(subscribed, known, name);
    TopicTable::Indexes started{topics.find(name), {}};
    if (known == subscribed.end() || started.topic == nullptr) continue;
    started.partitions.reserve(started.topic->partitions.size());
    for (const PartitionId id : started.topic->partitions) {
      if (id < known->second.started_end)
        started.partitions.push_back(static_cast<std::int32_t>(started.partitions.size()));
    }
    if (!started.partitions.empty()) assignment.push_back(std::move(started));
  }
  return assignment;
}

std::string encode_share_record(const SubscribedTopics& topics, const GroupRecord& group) {
  std::vector<EncodedSubscribedTopic> listed;
  for (const auto& [name, topic] : topics)
    listed.push_back({name, static_cast<std::int32_t>(number(topic.started_end)), topic.epoch});
  Wire io = Wire::writing({});
  io.constant(share_record_version);
  io.field(listed);
  const Chunks chunks = io.take_output();
  const std::string members = encode_group_record(group);
  std::string bytes;
  bytes.reserve(chunks.size() + members.size());
  for (const Bytes& chunk : chunks.all) bytes += chunk.text();
  return std::move(bytes) + members;
}

ShareGroupRecord decode_share_record(const state::GroupAssignment* stored) {
  if (stored == nullptr) return {};
  Wire io = Wire::reading(Bytes::copy_of(stored->encoded_members), {});
  std::int16_t version = 0;
  std::vector<EncodedSubscribedTopic> listed;
  io.field(version);
  io.field(listed);
  if (version != share_record_version || !io.error().empty()) return {};
  ShareGroupRecord record{{}, decode_group_record(io.rest().text())};
  for (const auto& [name, started_end, epoch] : listed)
    record.topics.emplace_hint(record.topics.end(), name,
                               SubscribedTopic{PartitionId{static_cast<std::uint32_t>(started_end)}, epoch});
  return record;
}

}  // namespace bellwether::kafka
