// api/kafka/groups/assignors.hpp: decides which member of a group should read which partition (GC6).
#pragma once

#include "api/kafka/groups/consumer_record.hpp"
#include "api/kafka/groups/topic_regex.hpp"
#include "base/cost.hpp"

namespace bellwether::kafka {

constexpr std::string_view uniform_assignor = "uniform";
constexpr std::string_view range_assignor = "range";

// Returns the assignor that most members name.
std::string_view assignor_of(const std::vector<MemberRecordPtr>& members);

struct AssignorInput {
  struct Member {
    MemberRecordPtr record;
    // If the member's regex has not been matched yet, this is null, and the topics of its target stand in.
    RegexMatchPtr match = {};
  };
  TopicTablePtr topics;
  std::string_view assignor;
  std::vector<Member> members = {};
  // A newer topic is left out unless a target has it already, because not all of its subscribers are known (GC7).
  PartitionId matched_up_to = any_partition;

  Cost cost() const;
};

// Each member of the input has a sorted list here.
using Targets = std::vector<std::vector<PartitionId>>;
Targets assign_partitions(const AssignorInput& input);

}  // namespace bellwether::kafka
