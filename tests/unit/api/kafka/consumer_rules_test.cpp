// Single rules of the consumer protocol (docs/internals/consumer-groups.md), with a clock that the tests move.
#include <gtest/gtest.h>

#include "api/kafka/groups/consumer_protocol_group.hpp"

namespace bellwether::kafka::consumer_rules_test {
namespace {

struct Member {
  std::string id;
  std::optional<std::string> instance = {};
  std::int32_t epoch = 0;
  std::vector<PartitionsByTopicId> assignment = {};
  std::vector<PartitionsByTopicId> reading = {};
};
using Shares = std::vector<std::size_t>;

Shares shares_of(const Member& member) {
  Shares shares;
  for (const PartitionsByTopicId& topic : member.assignment) shares.push_back(topic.partitions.size());
  return shares;
}

class ConsumerRules : public testing::Test {
 protected:
  ConsumerRules() {
    environment_.consumer_session_ms = 600'000;
    environment_.topics = [this] { return table_; };
    create_topic("orders", 12);
  }

  void create_topic(const std::string& name, std::size_t partitions) {
    topics_.push_back({name, {}, std::vector<PartitionId>(partitions)});
    for (PartitionId& id : topics_.back().partitions) id = PartitionId{++partitions_made_};
    topics_.back().id[0] = static_cast<Uuid::value_type>(partitions_made_);
    table_ = std::make_shared<const TopicTable>(topics_, partitions_made_);
  }
  void work(std::uint64_t elapsed_ms = 0) {
    environment_.now += elapsed_ms;
    group_.on_time();
    if (const auto input = group_.take_assignor_input()) group_.on_assigned(input, assign_partitions(*input));
    if (group_.take_write()) group_.on_stored();
    for (const auto& respond : std::exchange(environment_.responses, {})) respond();
  }
  Code heartbeat(Member& member) {
    ConsumerHeartbeatRequest request{"g", {member.id, member.instance}, member.epoch};
    request.rebalance_timeout_ms = 8'000;
    request.subscribed_topic_regex = "orders.*";
    request.match = match_topics("orders.*", *table_, [](std::string_view) { return true; }).value();
    request.topic_partitions = member.reading;
    ConsumerHeartbeatResponse result{Code::unknown_server_error};
    group_.heartbeat(request, [&](const ConsumerHeartbeatResponse& response) { result = response; });
    work();
    member.epoch = result.member_epoch;
    if (result.assignment) member.assignment = *result.assignment;
    return result.error_code;
  }
  void follow(Member& member) {
    member.reading = member.assignment;
    EXPECT_EQ(heartbeat(member), Code::none);
  }
  void settle() {
    for (Member* member : {&a_, &b_, &a_, &a_, &b_, &b_}) follow(*member);
  }
  ConsumerProtocolGroup::Admission admit(std::int32_t epoch, PartitionId partition) {
    ConsumerProtocolGroup::Admission result;
    group_.admit({a_.id, epoch, {partition}, [&](const auto& admission) { result = admission; }});
    work();
    return result;
  }

  std::uint32_t partitions_made_ = 0;
  std::vector<TopicTable::Topic> topics_;
  TopicTablePtr table_;
  GroupEnvironment environment_{.make_id = {}, .on_commits_done = [](const std::string&) {}};
  ConsumerProtocolGroup group_{environment_, "g", nullptr};
  Member a_{"a", "pod"};
  Member b_{"b"};
};

// Each new member once prolonged a busy member's one revocation, until its first deadline removed it.
TEST_F(ConsumerRules, EachRevocationEndsByItselfAndHasItsOwnDeadline) {
  Member third{"c"};
  for (Member* member : {&a_, &b_, &a_, &third}) follow(*member);
  heartbeat(a_);
  EXPECT_EQ(shares_of(a_), Shares{6});
  for (const PartitionId freed : {PartitionId{12}, PartitionId{6}}) {
    const std::int32_t epoch = a_.epoch;
    work(6'000);
    EXPECT_EQ(admit(epoch, freed).code, Code::none);
    follow(a_);
    follow(b_);
    EXPECT_EQ(shares_of(a_), Shares{4});
    EXPECT_EQ(shares_of(b_), Shares{4});
    EXPECT_EQ(admit(epoch, freed).code, Code::stale_member_epoch);
  }
}

// The member whose heartbeat came first once got all of a new topic, and gave up old partitions for it.
TEST_F(ConsumerRules, ANewTopicWaitsForTheMatchesOfAllMembers) {
  settle();
  create_topic("orders-1", 4);
  for (Member* member : {&a_, &a_}) follow(*member);
  EXPECT_EQ(shares_of(a_), Shares{6});
  create_topic("orders-2", 8);
  for (Member* member : {&b_, &b_}) follow(*member);
  EXPECT_EQ(shares_of(b_), (Shares{6, 2}));
  settle();
  for (const Member* member : {&a_, &b_}) EXPECT_EQ(shares_of(*member), (Shares{6, 2, 4}));
}

TEST_F(ConsumerRules, ANewTopicDoesNotWaitLongForASilentMember) {
  settle();
  create_topic("orders-1", 1);
  follow(a_);
  work(6'000);
  for (Member* member : {&a_, &a_}) follow(*member);
  EXPECT_EQ(shares_of(a_), (Shares{6, 1}));
}

TEST_F(ConsumerRules, OnlyAStaticMemberKeepsItsPartitionsAndNeedsNoInstanceIdForThat) {
  settle();
  for (const char* id : {"a", "b"}) {
    Member leaving{id, std::nullopt, ConsumerHeartbeatRequest::static_leave_epoch};
    follow(leaving);
  }
  EXPECT_EQ(group_.sessions_left_ms().size(), 1U);
  Member successor{"c", "pod"};
  follow(successor);
  EXPECT_EQ(shares_of(successor), Shares{12});
}

TEST_F(ConsumerRules, AClassicSuccessorRemovesOnlyAMemberThatHasLeft) {
  follow(a_);
  group_.remove_predecessor("pod");
  a_.epoch = ConsumerHeartbeatRequest::static_leave_epoch;
  follow(a_);
  group_.remove_predecessor("another");
  EXPECT_TRUE(group_.has_members());
  group_.remove_predecessor("pod");
  EXPECT_FALSE(group_.has_members());
}

TEST_F(ConsumerRules, AMemberThatStillReadsADeletedTopicCannotCommitForItsSuccessor) {
  for (Member* member : {&a_, &a_}) follow(*member);
  topics_.clear();
  create_topic("orders", 1);
  for (int round = 0; round < 3; ++round) {
    EXPECT_EQ(admit(a_.epoch, PartitionId{13}).known_up_to, PartitionId{12});
    heartbeat(a_);
  }
  follow(a_);
  EXPECT_EQ(admit(a_.epoch, PartitionId{13}).known_up_to, any_partition);
}

}  // namespace
}  // namespace bellwether::kafka::consumer_rules_test
