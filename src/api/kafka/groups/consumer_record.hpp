// api/kafka/groups/consumer_record.hpp: what the store keeps of a group of the consumer protocol, in
// state::GroupAssignment::terms. docs/internals/consumer-groups.md has the format and the terms.
// Threads: values. Records of members are immutable once they are shared, so a copy of a group is cheap.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/kafka/wire.hpp"
#include "state/consumer_groups.hpp"

namespace bellwether::kafka {

// The names are sorted. Members with the same subscription share them.
using SubscribedNames = std::shared_ptr<const std::vector<std::string>>;

struct OwnedPartition {
  PartitionId id{};
  // The member got the partition in this epoch.
  std::int32_t epoch = 0;

  friend auto operator<=>(const OwnedPartition&, const OwnedPartition&) = default;
};

struct MemberRecord {
  std::string member_id;
  std::optional<std::string> instance_id;
  std::string rack_id;
  std::string client_id;
  std::string client_host;
  std::int32_t rebalance_timeout_ms = 0;
  std::int32_t epoch = 0;
  // The client may still have this epoch, unless it is 0 (GC3).
  std::int32_t previous_epoch = 0;
  // A static member has left, and its partitions are reserved.
  bool has_left = false;
  std::string assignor;
  std::string regex;
  SubscribedNames names;
  // These three lists are sorted.
  std::vector<PartitionId> target;
  std::vector<OwnedPartition> assigned;
  std::vector<OwnedPartition> revoking;

  // Returns null unless the partition is assigned or revoking.
  const OwnedPartition* find_owned(PartitionId id) const;
  std::vector<PartitionId> assigned_ids() const;
  bool is_reconciled(std::int32_t group_epoch) const {
    return epoch == group_epoch && assigned.size() == target.size();
  }
  friend bool operator==(const MemberRecord&, const MemberRecord&) = default;
};
using MemberRecordPtr = std::shared_ptr<const MemberRecord>;

struct GroupRecord {
  std::string cluster_id;
  std::int32_t epoch = 0;
  // The members are sorted by member_id.
  std::vector<MemberRecordPtr> members = {};
  // Each member has an element here (member_liveness.hpp).
  std::vector<std::int32_t> silences_ms = {};

  // Returns null if there is no such member.
  const MemberRecord* find(std::string_view member_id) const;
};

// Returns false for a classic group, for one that only has offsets, and for null.
bool uses_consumer_protocol(const state::ConsumerGroup* stored);
std::string encode_group_record(const GroupRecord& group);
// Returns a group without members if the bytes have another format.
GroupRecord decode_group_record(std::string_view bytes);

}  // namespace bellwether::kafka
