#include "api/kafka/groups/consumer_record.hpp"

#include <algorithm>
#include <map>

namespace bellwether::kafka {
namespace {

// The bytes begin with the version 1, as an i16. Classic groups have the version 0.
constexpr std::string_view group_record_version{"\0\1", 2};

void partition_fields(Wire& io, PartitionId& id) {
  auto value = static_cast<std::int32_t>(number(id));
  io.field(value);
  if (io.reads()) id = PartitionId{static_cast<std::uint32_t>(value)};
}

void partition_fields(Wire& io, OwnedPartition& partition) {
  partition_fields(io, partition.id);
  io.field(partition.epoch);
}

template <typename Partition>
void partition_list(Wire& io, std::vector<Partition>& partitions) {
  auto count = static_cast<std::int32_t>(partitions.size());
  io.field(count);
  partitions.resize(std::min(static_cast<std::size_t>(count), limits::request_elements_max));
  for (Partition& partition : partitions) partition_fields(io, partition);
}

void member_fields(Wire& io, MemberRecord& member, std::int32_t& subscription) {
  io.field(member.member_id);
  io.field(member.instance_id);
  io.field(member.rack_id);
  io.field(member.client_id);
  io.field(member.client_host);
  io.field(member.rebalance_timeout_ms);
  io.field(member.epoch);
  io.field(member.previous_epoch);
  io.field(member.has_left);
  io.field(member.assignor);
  io.field(member.regex);
  io.field(subscription);
  partition_list(io, member.target);
  partition_list(io, member.assigned);
  partition_list(io, member.revoking);
}

}  // namespace

const OwnedPartition* MemberRecord::find_owned(PartitionId id) const {
  for (const auto* list : {&assigned, &revoking}) {
    const auto found = std::ranges::lower_bound(*list, id, {}, &OwnedPartition::id);
    if (found != list->end() && found->id == id) return &*found;
  }
  return nullptr;
}

std::vector<PartitionId> MemberRecord::assigned_ids() const {
  std::vector<PartitionId> ids(assigned.size());
  std::ranges::transform(assigned, ids.begin(), &OwnedPartition::id);
  return ids;
}

const MemberRecord* GroupRecord::find(std::string_view member_id) const {
  const auto found = std::ranges::lower_bound(members, member_id, std::less<>(), &MemberRecord::member_id);
  return found != members.end() && (*found)->member_id == member_id ? found->get() : nullptr;
}

bool uses_consumer_protocol(const state::ConsumerGroup* stored) {
  return stored != nullptr && stored->assignment() &&
         stored->assignment()->encoded_members.starts_with(group_record_version);
}

std::string encode_group_record(const GroupRecord& group) {
  Wire io = Wire::writing({});
  io.constant(group.cluster_id);
  io.constant(group.epoch);
  io.constant(group.silences_ms);
  std::map<const void*, std::int32_t> subscriptions;
  // Wire needs fields that it may change. The copy reuses its memory from one member to the next.
  MemberRecord copy;
  for (const MemberRecordPtr& member : group.members) {
    const auto [known, is_new] = subscriptions.emplace(member->names.get(), subscriptions.size());
    copy = *member;
    member_fields(io, copy, known->second);
    if (is_new) io.constant(std::vector<std::string_view>(copy.names->begin(), copy.names->end()));
  }
  std::string bytes(group_record_version);
  const Chunks chunks = io.take_output();
  for (const Bytes& chunk : chunks.all) bytes += chunk.text();
  return bytes;
}

GroupRecord decode_group_record(std::string_view bytes) {
  if (!bytes.starts_with(group_record_version)) return {};
  Wire io = Wire::reading(Bytes::copy_of(bytes.substr(group_record_version.size())), {});
  GroupRecord group;
  io.field(group.cluster_id);
  io.field(group.epoch);
  io.field(group.silences_ms);
  std::vector<SubscribedNames> subscriptions;
  while (group.members.size() < group.silences_ms.size() && io.error().empty()) {
    // A Wire bounds all its arrays together, so each member gets a new one.
    io = Wire::reading(io.rest(), {});
    auto member = std::make_shared<MemberRecord>();
    std::int32_t subscription = 0;
    member_fields(io, *member, subscription);
    const auto position = std::min(static_cast<std::size_t>(subscription), subscriptions.size());
    if (position == subscriptions.size()) {
      auto names = std::make_shared<std::vector<std::string>>();
      io.field(*names);
      subscriptions.push_back(std::move(names));
    }
    member->names = subscriptions[position];
    group.members.push_back(std::move(member));
  }
  return io.error().empty() ? std::move(group) : GroupRecord();
}

}  // namespace bellwether::kafka
