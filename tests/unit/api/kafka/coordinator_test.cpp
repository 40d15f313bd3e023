// The coordinator of Kafka's groups, with a store and a clock that the tests move (docs/internals/kafka.md, KA7).
#include "api/kafka/groups/coordinator.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/kafka/groups/member_ids.hpp"
#include "api/kafka/limits.hpp"

namespace bellwether::kafka::coordinator_test {
namespace {

constexpr std::int32_t session_ms = 10'000;
constexpr std::int32_t rebalance_ms = 60'000;
constexpr std::uint64_t step_ms = GroupEnvironment::step_ms_max;

Bytes subscription_to(std::vector<std::string_view> topics) {
  Wire io = Wire::writing({});
  io.constant(std::int16_t{0});
  io.field(topics);
  std::string bytes;
  for (const Bytes& chunk : io.take_output().all) bytes += chunk.text();
  return Bytes::of(std::move(bytes));
}

Bytes assignment_of(std::string_view topic, std::vector<std::int32_t> partitions) {
  Wire io = Wire::writing({});
  io.field(partitions);
  return Bytes::of(std::string(subscription_to({topic}).text()) +
                   std::string(io.take_output().all.at(0).text()));
}

// A client, with the last responses that it has received.
struct Consumer {
  std::string group = "g";
  std::optional<std::string> instance = {};
  std::vector<std::string_view> protocols = {"range"};
  Bytes subscription = subscription_to({"orders"});
  std::int16_t version = 9;
  bool is_gone = false;

  std::string id = {};
  std::int32_t generation = -1;
  std::optional<JoinGroupResponse> joined = {};
  std::optional<SyncGroupResponse> synced = {};
  std::optional<LeaveGroupResponse> left = {};

  MemberIdentity name() const { return {id, instance}; }
};

class Coordinating : public testing::Test {
 protected:
  Coordinating() { change_leader(); }

  void change_leader() {
    if (coordinator) coordinator->resign();
    if (coordinator) settle();
    const auto make_id = [this] { return member_id_ending(epoch, ++ids, std::string(32, 'f')); };
    const auto count = [this](std::string_view topic) { return topic == "orders" ? partitions : 0; };
    coordinator = std::make_unique<Coordinator>(
        ++epoch, GroupEnvironment{0, make_id, initial_delay_ms, count, restored_as});
  }
  void settle() {
    for (bool has_more = true; has_more;) {
      has_more = coordinator->work();
      if (const auto write = stores ? coordinator->take_write() : std::nullopt) {
        coordinator->on_written(write->group_id, !group_store.run(write->command()));
        ++writes;
        has_more = true;
      }
    }
  }
  // The members in `alive` send their heartbeats meanwhile.
  void pass(std::uint64_t ms, const std::vector<Consumer*>& alive = {}) {
    for (std::uint64_t passed = 0; passed < ms; passed += step_ms) {
      coordinator->load_groups(group_store);
      coordinator->advance(step_ms);
      for (const Consumer* consumer : alive) heartbeat(*consumer);
      settle();
    }
  }

  void send_join(Consumer& consumer) {
    JoinGroupRequest request;
    request.group_id = consumer.group;
    request.session_timeout_ms = session_ms;
    request.rebalance_timeout_ms = rebalance_ms;
    request.member = consumer.name();
    request.protocol_type = "consumer";
    for (const std::string_view name : consumer.protocols)
      request.protocols.push_back({name, consumer.subscription});
    request.version = consumer.version;
    request.client_id = "client";
    consumer.joined.reset();
    const auto respond = [&consumer](JoinGroupResponse response) {
      if (response.error_code == Code::none || response.error_code == Code::member_id_required)
        consumer.id = response.member_id;
      if (response.error_code == Code::none) consumer.generation = response.generation_id;
      consumer.joined = std::move(response);
    };
    coordinator->join(group_store, request, {respond, [&consumer] { return consumer.is_gone; }});
    settle();
  }
  void join(Consumer& consumer) {
    send_join(consumer);
    if (consumer.joined && consumer.joined->error_code == Code::member_id_required) send_join(consumer);
  }
  // The group's leader gives each member its own id to read, unless `assignments` says otherwise.
  void sync(Consumer& consumer) {
    SyncGroupRequest request{consumer.group, consumer.generation, consumer.name()};
    for (const auto& member : consumer.joined->members)
      request.assignments.push_back({member.member_id, Bytes::copy_of(member.member_id)});
    for (std::size_t i = 0; i < std::min(assignments.size(), request.assignments.size()); ++i)
      request.assignments[i].assignment = assignments[i];
    consumer.synced.reset();
    coordinator->sync(group_store, request,
                      {[&consumer](SyncGroupResponse response) { consumer.synced = std::move(response); },
                       [&consumer] { return consumer.is_gone; }});
    settle();
  }
  Code heartbeat(const Consumer& consumer) {
    return coordinator->heartbeat(group_store, {consumer.group, consumer.generation, consumer.name()});
  }
  void leave(Consumer& consumer) {
    coordinator->leave(group_store, {consumer.group, {{consumer.name()}}},
                       [&consumer](LeaveGroupResponse response) { consumer.left = std::move(response); });
    settle();
  }
  Code commit(const Consumer& consumer) {
    const auto fence =
        coordinator->admit_commit(group_store, consumer.group, consumer.generation, consumer.name());
    if (!fence) return fence.error();
    return group_store.run(command::CommitOffsets{consumer.group, {{PartitionId{1}, 5}}, true, *fence})
               ? Code::unknown_server_error
               : Code::none;
  }
  // Makes a stable group of `a` and `b`, in generation 2, which `a` leads.
  void form_group() {
    join(a);
    join(b);
    join(a);
    sync(b);
    sync(a);
    ASSERT_EQ(b.synced.value().assignment.text(), b.id);
  }

  state::ConsumerGroups group_store;
  std::uint32_t epoch = 0;
  std::uint64_t ids = 0;
  std::uint64_t initial_delay_ms = 0;
  std::size_t partitions = 2;
  std::string restored_as;
  std::vector<Bytes> assignments;
  int writes = 0;
  // While this is false, writes of group metadata are held back.
  bool stores = true;
  Consumer a, b, c;
  std::unique_ptr<Coordinator> coordinator;
};

TEST_F(Coordinating, WhoJoinsWithoutAnIdGetsOneFirstFromVersionFourOn) {
  a.version = 4;
  send_join(a);
  EXPECT_EQ(a.joined.value().error_code, Code::member_id_required);
  b.version = 3;
  send_join(b);
  EXPECT_EQ(b.joined.value().members.size(), 1u) << "nobody waits for a client that may have lost the answer";
  sync(b);
  pass(session_ms + step_ms, {&b});
  send_join(a);
  EXPECT_EQ(a.joined.value().error_code, Code::unknown_member_id);
}

TEST_F(Coordinating, NoMemberGetsItsAssignmentBeforeTheMetadataIsStored) {
  stores = false;
  join(a);
  join(b);
  EXPECT_EQ(heartbeat(a), Code::rebalance_in_progress);
  join(a);
  EXPECT_EQ(a.joined.value().members.size(), 2u);
  EXPECT_TRUE(b.joined.value().members.empty());
  sync(b);
  sync(a);
  EXPECT_FALSE(a.synced || b.synced);
  EXPECT_EQ(commit(a), Code::rebalance_in_progress);
  stores = true;
  settle();
  EXPECT_EQ(a.synced.value().assignment.text(), a.id);
  EXPECT_EQ(b.synced.value().assignment.text(), b.id);
  EXPECT_EQ(group_store.find("g")->members(), 2u);
}

TEST_F(Coordinating, AfterAChangeOfTheLeaderNobodyJoinsAnewAndAllHaveTheirFullTime) {
  form_group();
  pass(session_ms - step_ms);
  change_leader();
  pass(session_ms);
  EXPECT_EQ(heartbeat(a), Code::none);
  EXPECT_EQ(commit(b), Code::none);
  sync(b);
  EXPECT_EQ(b.synced.value().assignment.text(), b.id);
}

TEST_F(Coordinating, ANewLeaderThrowsOutMembersThatNeverCall) {
  form_group();
  change_leader();
  pass(session_ms + step_ms);
  EXPECT_EQ(group_store.find("g")->members(), 0u);
  EXPECT_FALSE(coordinator->has_groups());
}

TEST_F(Coordinating, AMemberThatHasGoneExpiresThoughTheLeaderChangesEveryFiveSeconds) {
  form_group();
  for (int leaders = 0; leaders < 2; ++leaders) {
    change_leader();
    pass(5'000, {&a});
    EXPECT_EQ(heartbeat(a), Code::none) << "its session is not over";
  }
  change_leader();
  pass(5'000, {&a});
  EXPECT_EQ(heartbeat(a), Code::rebalance_in_progress);
  change_leader();
  EXPECT_EQ(heartbeat(b), Code::unknown_member_id);
  join(a);
  EXPECT_EQ(a.joined.value().members.size(), 1u);
}

TEST_F(Coordinating, AMemberThatIsHeardLateByEachLeaderStays) {
  form_group();
  for (int leaders = 0; leaders < 10; ++leaders) {
    change_leader();
    pass(4'500, {&a});
    EXPECT_EQ(leaders < 5 ? heartbeat(b) : commit(b), Code::none);
    pass(step_ms);
  }
}

TEST_F(Coordinating, AMemberThatHasLeftDoesNotComeBackWithTheNextLeader) {
  form_group();
  leave(b);
  pass(step_ms);
  EXPECT_EQ(commit(a), Code::none);
  change_leader();
  EXPECT_EQ(heartbeat(a), Code::rebalance_in_progress);
}

// Running consumers kept their positions from the lost log, and skipped new messages.
TEST_F(Coordinating, MembersRejoinOnceAfterEachRestore) {
  for (const char* cluster : {"first", "second"}) {
    a = b = {};
    form_group();
    change_leader();
    EXPECT_EQ(heartbeat(a), Code::none);
    restored_as = cluster;
    change_leader();
    EXPECT_EQ(heartbeat(a), Code::unknown_member_id);
    EXPECT_EQ(commit(b), Code::unknown_member_id);
  }
}

TEST_F(Coordinating, HeartbeatsCostNoWrites) {
  form_group();
  writes = 0;
  for (int i = 0; i < 5; ++i) {
    pass(session_ms - step_ms);
    pass(step_ms, {&a, &b});
  }
  change_leader();
  pass(session_ms, {&a, &b});
  EXPECT_EQ(writes, 0);
}

TEST_F(Coordinating, OnlyAFirstRebalanceWaitsForMoreMembersAndEachOneExtendsTheWait) {
  initial_delay_ms = 1'000;
  change_leader();
  join(a);
  pass(500);
  join(b);
  pass(500);
  EXPECT_FALSE(a.joined || b.joined);
  pass(500);
  EXPECT_EQ(a.joined.value().members.size(), 2u);
  EXPECT_EQ(b.joined.value().generation_id, 1);
  sync(a);
  for (Consumer* consumer : {&c, &a, &b}) join(*consumer);
  EXPECT_EQ(c.joined.value().generation_id, 2);
}

TEST_F(Coordinating, AFirstRebalanceWaitsNoLongerThanTheRebalanceTimeout) {
  initial_delay_ms = 2 * rebalance_ms;
  change_leader();
  join(a);
  pass(rebalance_ms + step_ms);
  EXPECT_EQ(a.joined.value().error_code, Code::none);
}

TEST_F(Coordinating, WhoWaitsHearsThatTheCoordinatorHasResigned) {
  form_group();
  join(c);
  change_leader();
  EXPECT_EQ(c.joined.value().error_code, Code::not_coordinator);
}

TEST_F(Coordinating, ALongPauseCountsAsOneStep) {
  form_group();
  coordinator->advance(100 * session_ms);
  settle();
  EXPECT_EQ(heartbeat(a), Code::none);
}

TEST_F(Coordinating, ARebalanceWaitsForTheMembersThatAreAliveAndNoLonger) {
  form_group();
  join(c);
  join(a);
  pass(2 * session_ms, {&b});
  EXPECT_FALSE(a.joined) << "b is alive, and may still be busy with its messages";
  pass(session_ms + step_ms);
  EXPECT_EQ(a.joined.value().members.size(), 2u);
  EXPECT_EQ(heartbeat(b), Code::unknown_member_id);
}

TEST_F(Coordinating, AMemberThatIsAliveHasTheRebalanceTimeoutToJoinAndToAssign) {
  form_group();
  join(c);
  join(a);
  pass(rebalance_ms + step_ms, {&b});
  EXPECT_EQ(heartbeat(b), Code::unknown_member_id);
  sync(c);
  pass(rebalance_ms + step_ms, {&a});
  EXPECT_EQ(c.synced.value().error_code, Code::rebalance_in_progress);
  join(c);
  EXPECT_EQ(c.joined.value().leader, c.id);
}

TEST_F(Coordinating, ANewMemberWhoseConnectionIsClosedGetsNoPartitions) {
  form_group();
  join(c);
  c.is_gone = true;
  join(a);
  join(b);
  EXPECT_EQ(a.joined.value().members.size(), 2u);
}

// Such a request once kept its bytes until the rebalance had timed out.
TEST_F(Coordinating, ASyncWhoseConnectionIsClosedWaitsNoLonger) {
  join(a);
  join(b);
  join(a);
  sync(b);
  ASSERT_FALSE(b.synced);
  b.is_gone = true;
  pass(2'000, {&a});
  EXPECT_EQ(b.synced.value().error_code, Code::rebalance_in_progress);
}

TEST_F(Coordinating, OnlyTheGroupsLeaderOrANewSubscriptionBeginsARebalanceByJoiningAgain) {
  form_group();
  join(b);
  EXPECT_EQ(b.joined.value().generation_id, 2);
  EXPECT_EQ(heartbeat(a), Code::none);
  b.subscription = subscription_to({"orders", "returns"});
  join(b);
  join(a);
  sync(a);
  EXPECT_EQ(b.generation, 3);
  join(a);
  EXPECT_EQ(heartbeat(b), Code::rebalance_in_progress);
}

TEST_F(Coordinating, MembersVoteAmongTheProtocolsThatAllSpeak) {
  a.protocols = {"own", "range", "sticky"};
  b.protocols = c.protocols = {"sticky", "range"};
  join(a);
  join(b);
  join(c);
  join(a);
  EXPECT_EQ(a.joined.value().protocol_name, "sticky");
  Consumer stranger{.protocols = {"own"}};
  join(stranger);
  EXPECT_EQ(stranger.joined.value().error_code, Code::inconsistent_group_protocol);
}

TEST_F(Coordinating, ACommitCountsInItsGenerationAndWithoutOneOnlyIfThereAreNoMembers) {
  const Consumer tool;
  EXPECT_EQ(commit(tool), Code::none);
  form_group();
  EXPECT_EQ(commit(tool), Code::unknown_member_id);
  const Consumer before = a;
  leave(b);
  EXPECT_EQ(commit(a), Code::none) << "a member commits before it gives up its parts";
  EXPECT_EQ(commit(b), Code::unknown_member_id);
  join(a);
  sync(a);
  EXPECT_EQ(commit(before), Code::illegal_generation);
  stores = false;
  leave(a);
  EXPECT_FALSE(a.left);
  stores = true;
  settle();
  EXPECT_EQ(a.left.value().members.at(0).error_code, Code::none);
  EXPECT_EQ(commit(tool), Code::none);
}

TEST_F(Coordinating, ARestartedStaticMemberKeepsItsPartitionsAndFencesItsFormerId) {
  a.instance = "first";
  form_group();
  const std::string assignment = a.id;
  for (const int version : {9, 5}) {
    const Consumer former = a;
    a = Consumer{.instance = "first", .version = static_cast<std::int16_t>(version)};
    join(a);
    EXPECT_EQ(a.joined.value().skip_assignment, version == 9);
    EXPECT_EQ(a.joined->leader, version == 9 ? a.id : former.id);
    change_leader();
    sync(a);
    EXPECT_EQ(a.synced.value().assignment.text(), assignment);
    EXPECT_EQ(heartbeat(former), Code::fenced_instance_id);
    EXPECT_EQ(heartbeat(b), Code::none);
  }
  a = Consumer{.instance = "first", .subscription = subscription_to({"returns"})};
  join(a);
  EXPECT_EQ(heartbeat(b), Code::rebalance_in_progress) << "it subscribes to another log now";
}

// Each of these cases once ended the only process of a static member with a fatal error.
TEST_F(Coordinating, AStaticMemberWithoutASuccessorIsNeverFenced) {
  a.instance = "first";
  form_group();
  const state::ConsumerGroups backup = group_store;
  EXPECT_EQ(commit({.instance = "first"}), Code::unknown_member_id) << "it has given up its id";

  a = Consumer{.instance = "first", .subscription = subscription_to({"returns"})};
  join(a);
  join(b);
  change_leader();
  sync(a);
  EXPECT_EQ(a.synced.value().error_code, Code::unknown_member_id) << "its rebalance was lost with the leader";

  a = Consumer{.instance = "first"};
  join(a);
  change_leader();
  group_store = backup;
  EXPECT_EQ(heartbeat(a), Code::unknown_member_id) << "it has started after the backup";
  join(a);
  EXPECT_EQ(a.joined.value().error_code, Code::unknown_member_id);
  leave(a);
  EXPECT_EQ(a.left.value().members.at(0).error_code, Code::unknown_member_id);
}

TEST(MemberIds, AreOrderedByEpochAndSerialAndThoseOfEarlierReleasesAreTheOldest) {
  const std::string random(32, 'f'), instance(40, 'z');
  const std::vector<std::string> endings{random, member_id_ending(9, 15, random),
                                         member_id_ending(9, 16, random), member_id_ending(16, 1, random)};
  for (std::size_t i = 0; i < endings.size(); ++i) {
    for (std::size_t k = 0; k < endings.size(); ++k)
      EXPECT_EQ(is_newer_member_id(instance + "-" + endings[i], instance + "-" + endings[k]), i > k);
  }
}

// The topic has grown while the member was away, or the member has died halfway through a cooperative rebalance.
TEST_F(Coordinating, AMemberThatReturnsBeginsARebalanceOnlyIfAPartitionHasNoOwner) {
  a.instance = "first";
  assignments = {assignment_of("orders", {0}), assignment_of("orders", {1, -1, 7})};
  join(a);
  join(b);
  join(a);
  sync(a);
  a = Consumer{.instance = "first"};
  join(a);
  join(b);
  EXPECT_EQ(heartbeat(b), Code::none);
  partitions = 3;
  join(b);
  EXPECT_EQ(heartbeat(a), Code::rebalance_in_progress);
  change_leader();
  a = Consumer{.instance = "first"};
  join(a);
  EXPECT_EQ(heartbeat(b), Code::rebalance_in_progress);
}

TEST(PartitionCoverage, CountsTheTopicsOfAllMembersAndOneListOnlyOnce) {
  const CountPartitions count = [](std::string_view topic) { return topic == "returns" ? 1u : 0u; };
  GroupMetadata terms{"range", "a", std::vector<MemberMetadata>(limits::group_members_max)};
  for (MemberMetadata& member : terms.members)
    member.subscription = subscription_to(std::vector<std::string_view>(100, "absent"));
  EXPECT_FALSE(may_leave_partitions_unowned(terms, count));
  terms.members.back().subscription = subscription_to({"absent", "returns"});
  EXPECT_TRUE(may_leave_partitions_unowned(terms, count));
  terms.members.back().assignment = assignment_of("returns", {0});
  EXPECT_FALSE(may_leave_partitions_unowned(terms, count));
}

TEST_F(Coordinating, AStaticMemberStaysThroughARebalanceUntilAToolRemovesIt) {
  a.instance = "first";
  form_group();
  b.subscription = subscription_to({"returns"});
  join(b);
  pass(rebalance_ms + step_ms, {&a});
  EXPECT_EQ(b.joined.value().members.size(), 2u);
  Consumer tool{.instance = "first"};
  leave(tool);
  join(b);
  EXPECT_EQ(b.joined.value().members.size(), 1u);
}

TEST_F(Coordinating, AGroupGoesOnFromTheStoreIfThatHasRefusedOrSaysSomethingElse) {
  form_group();
  stores = false;
  join(a);
  join(b);
  sync(a);
  coordinator->on_written(coordinator->take_write().value().group_id, false);
  stores = true;
  settle();
  EXPECT_EQ(a.synced.value().error_code, Code::not_coordinator);
  EXPECT_EQ(heartbeat(a), Code::illegal_generation);
  a.generation = 2;
  EXPECT_EQ(heartbeat(a), Code::none);
  ASSERT_FALSE(group_store.run(
      command::StoreAssignment{"g", {.generation = 2}, 3, 1, "consumer", "of a later release"}));
  EXPECT_EQ(heartbeat(a), Code::unknown_member_id);
  settle();
  EXPECT_EQ(group_store.find("g")->members(), 0u);
}

TEST_F(Coordinating, AGroupIsBoundedInMembersAndBytes) {
  a.subscription = Bytes::of(std::string(limits::group_bytes_max, 'x'));
  join(a);
  EXPECT_EQ(a.joined.value().error_code, Code::group_max_size_reached);
  std::vector<Consumer> many(limits::group_members_max + 1);
  for (Consumer& consumer : many) send_join(consumer);
  EXPECT_EQ(many.back().joined.value().error_code, Code::group_max_size_reached);
  send_join(many.front());
  EXPECT_EQ(many.front().joined.value().error_code, Code::none) << "who has an id has its room";
}

// A group on 600 topics once was full at 18 members, since each had sent its list for two assignors.
TEST_F(Coordinating, ASubscriptionCountsOnceHoweverManyAssignorsAMemberOffers) {
  const Consumer wide{.protocols = {"range", "roundrobin", "cooperative-sticky"},
                      .subscription = Bytes::of(std::string(limits::group_bytes_max / 40, 'x')),
                      .version = 3};
  std::vector<Consumer> many(40, wide);
  for (Consumer& consumer : many) join(consumer);
  join(many.front());
  EXPECT_EQ(many.front().joined.value().members.size(), 39u);
  EXPECT_EQ(many.back().joined.value().error_code, Code::group_max_size_reached);
}

TEST_F(Coordinating, TenThousandGroupsAreTakenUpByAndByAndOneMoreWaits) {
  std::vector<Consumer> many(limits::active_groups_max);
  for (std::size_t i = 0; i < many.size(); ++i) {
    many[i].group = std::to_string(i);
    join(many[i]);
    sync(many[i]);
  }
  join(a);
  EXPECT_EQ(a.joined.value().error_code, Code::coordinator_not_available);
  change_leader();
  coordinator->load_groups(group_store);
  std::size_t held = 0;
  coordinator->visit([&](const auto&, const auto&, std::string_view) { ++held; });
  EXPECT_LT(held, 500u);
  pass(4 * session_ms);
  EXPECT_TRUE(group_store.visit_with_members({}, [](const auto&) { return false; }));
  join(a);
  sync(a);
  EXPECT_EQ(a.synced.value().error_code, Code::none);
}

// Static members do not leave, so their partitions once stayed unread for a session after a change of the protocol.
TEST_F(Coordinating, AWaitingStaticMemberRemovesAndFencesItsPredecessor) {
  const auto must_wait = [this](std::string_view instance) {
    const bool waits =
        coordinator->must_wait(group_store, "g", GroupProtocol::consumer, {"new", instance}, "client");
    settle();
    return waits;
  };
  a.instance = "one";
  b.instance = "two";
  form_group();
  EXPECT_TRUE(must_wait("three"));
  EXPECT_EQ(heartbeat(b), Code::none);
  EXPECT_TRUE(must_wait("one"));
  EXPECT_EQ(heartbeat(a), Code::fenced_instance_id);
  EXPECT_EQ(heartbeat(b), Code::rebalance_in_progress);
  EXPECT_FALSE(must_wait("two"));
  EXPECT_EQ(group_store.find("g")->members(), 0U);
}

}  // namespace
}  // namespace bellwether::kafka::coordinator_test
