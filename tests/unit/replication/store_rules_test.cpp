// How a leader treats commands for the store (docs/internals/store.md, KV11 and SE4).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "protocol/outcome.hpp"
#include "replication/deadlines.hpp"
#include "table.hpp"

namespace bellwether::replication::store_rules_test {
namespace {

using testing::HasSubstr;

constexpr SessionId session_id{1, 2};

std::string encoded(const command::Command& command) {
  std::string bytes;
  command::write(bytes, command);
  return bytes;
}

class StoreRules : public testing::Test {
 protected:
  StoreRules() {
    table.raises_to_floor = true;
    table.restart();
    table.make_leader({n1, n2});
    settle();
  }
  void settle() {  // all that was written is decided
    table.step([](Replica& replica) { replica.seal(); });
    table.sync();
    table.accept_all(n1);
  }
  void confirm() {  // a majority follows this leader
    const auto accept = table.sent_to<Accept>(n1);
    ASSERT_TRUE(accept);
    const Index last = table.replica->last();
    table.hear(
        n1, Accepted{.ballot = accept->ballot, .durable_match = last, .match = last, .read = accept->read});
  }
  void tell_level(NodeId member, std::uint32_t level) {
    table.step([=](Replica& replica) { replica.on_level(member, level); });
  }
  RequestId use_feature_above_floor() {
    return table.ask(
        [](Replica& replica, RequestId id) { replica.change_log(id, {.level = state::floor_level + 1}); });
  }
  RequestId run(const command::Command& command) { return run(Bytes::of(encoded(command))); }
  RequestId run(const Bytes& bytes) {
    const CommandGroup group{.caller = CallerId{5},
                             .sequence = ++sequence,
                             .count = 1,
                             .bytes = static_cast<std::uint32_t>(bytes.size())};
    const RequestId request{++last_request};
    table.step([&](Replica& replica) { replica.run(request, group, bytes); });
    return request;
  }

  Table table{n3, 3};
  Sequence sequence = 0;
  std::uint64_t last_request = 1'000;
};

// No member has announced its level here.
TEST_F(StoreRules, KV17ALeaderRaisesTheLevelToTheFloorAtOnceAndOnlyOnce) {
  EXPECT_EQ(table.replica->decided_state().level(), state::floor_level);
  const Index last = table.replica->last();
  table.restart();
  table.make_leader({n1, n2});
  EXPECT_EQ(table.replica->last(), last + 1);
}

// A member that was dead for long once kept every program from appending.
TEST_F(StoreRules, KV17AnOwnerWaitsForNoMember) {
  const RequestId request =
      table.ask([](Replica& replica, RequestId id) { replica.register_producer(id, "billing"); });
  settle();
  const ProducerId producer = std::get<RegisterDone>(*table.answer_to(request)).producer;
  EXPECT_TRUE(table.replica->decided_state().producers().knows(producer, ClientName("billing")));
  EXPECT_FALSE(table.replica->decided_state().producers().knows(producer, ClientName("another")));
}

TEST_F(StoreRules, KV11AFeatureAboveTheFloorWaitsForTheLastOlderMember) {
  tell_level(n1, state::floor_level + 1);
  const auto unknown = std::get<Refused>(*table.answer_to(use_feature_above_floor()));
  EXPECT_EQ(unknown.code, ErrorCode::version);
  EXPECT_THAT(unknown.reason, testing::AllOf(HasSubstr("needs level 13"), HasSubstr("node 2"),
                                             HasSubstr("has not said yet")));
  tell_level(n2, state::floor_level);
  const auto older = std::get<Refused>(*table.answer_to(use_feature_above_floor()));
  EXPECT_THAT(older.reason, HasSubstr("runs an older release"));
  tell_level(n2, state::floor_level + 1);
  use_feature_above_floor();
  settle();
  EXPECT_EQ(table.replica->decided_state().level(), state::floor_level + 1);
}

TEST_F(StoreRules, KV11AnAnnouncedLevelOutweighsRememberedOnesOfWhichTheHighestCounts) {
  tell_level(n1, 13);
  table.replica->on_remembered_levels({{n1, 18}, {n2, 17}, {n3, 1}});
  table.replica->on_remembered_levels({{n2, 15}});
  EXPECT_EQ(table.replica->levels(), (std::vector<MemberLevel>{{n1, 13}, {n2, 17}}));
  tell_level(n2, state::floor_level);
  EXPECT_EQ(table.refusal_of(use_feature_above_floor()), ErrorCode::version);
}

TEST_F(StoreRules, SE4ARenewalIsAnsweredWhenAMajorityHasConfirmedTheLeader) {
  Session session;
  session.id = session_id;
  session.ttl_ms = 1'000;
  run(command::Open{session});
  settle();
  table.sent<Accept>();
  const RequestId request{1};
  table.step([&](Replica& replica) { replica.renew(request, {session_id, {7, 7}}); });
  EXPECT_FALSE(table.answer_to(request));
  confirm();
  const auto answer = table.answer_to(request);
  ASSERT_TRUE(answer);
  EXPECT_EQ(std::get<RenewDone>(*answer).are_alive, (std::vector{true, false}));
}

// A round in which the majority returns vouches for time, although clients could renew only at its end.
TEST_F(StoreRules, SE2ARoundCountsOnlyFromTheReturnOfTheMajority) {
  Session session;
  session.id = session_id;
  session.ttl_ms = 200;
  run(command::Open{session});
  settle();
  const auto is_alive = [this] {
    settle();
    return table.replica->store().sessions().find(session_id) != nullptr;
  };
  for (int outage = 0; outage < 8; ++outage) {
    for (int round = 0; round < 20 && !table.replica->is_suspended(); ++round) table.end_round();
    ASSERT_TRUE(table.replica->is_suspended());
    table.pass(table.time_left() - 10);
    table.answer_heartbeats({n1, n2}, true);
    ASSERT_FALSE(table.replica->is_suspended());
    table.end_round();
  }
  EXPECT_TRUE(is_alive());

  for (int round = 0; round < 4; ++round) {
    table.answer_heartbeats({n1, n2}, true);
    table.end_round();
  }
  EXPECT_FALSE(is_alive());
}

TEST_F(StoreRules, CA11ALongGroupKeepsItsBufferInAnEntryOfItsOwn) {
  const std::string value(300 * 1024, 'v');
  const Bytes put =
      Bytes::of(encoded(command::Transaction{{command::Put{.key = "k", .value = value, .always = true}}}));
  const auto shares = [&](const DecidedEntry& one) { return commands_of(*one.entry).data() == put.data(); };
  const std::array requests{run(command::End{session_id}), run(put), run(command::End{session_id})};
  settle();
  EXPECT_EQ(std::ranges::count_if(table.decided(), shares), 1);
  for (const RequestId request : requests)
    EXPECT_TRUE(std::holds_alternative<RunDone>(table.answer_to(request).value()));

  // Once the history is full, its compaction follows in the next entry.
  std::vector<DecidedEntry> decided;
  for (int round = 0; round < 300 && decided.size() < 2; ++round) {
    // A tick begins the next step, in which commands may run again.
    table.pass(0);
    run(put);
    settle();
    decided = table.decided();
    ASSERT_TRUE(shares(decided.at(0)));
  }
  const Bytes behind = commands_of(*decided.at(1).entry);
  EXPECT_TRUE(std::holds_alternative<command::Compact>(command::read(behind.span(), 1).value().front()));
}

// ---- the lease clock

class DeadlinesTest : public testing::Test {
 protected:
  DeadlinesTest() {
    Session session;
    session.id = session_id;
    session.ttl_ms = 1'000;
    session.lock_delay_ms = 300;
    run(command::Open{session});
    run(command::Transaction{.operations = {command::Acquire{"lock", "", 0, session_id}}});
    deadlines.advance(1, heartbeat, true);
    deadlines.follow(store);
  }
  void run(const command::Command& command) {
    const std::string bytes = encoded(command);
    const CommandGroup group{.count = 1, .bytes = static_cast<std::uint32_t>(bytes.size())};
    store.run(1, Commands{{group}}, std::as_bytes(std::span(bytes)));
  }
  void serve(Ticks time) {
    for (const Ticks end = now + time; now < end;) {
      deadlines.advance(now += heartbeat, heartbeat, true);
      deadlines.end_round(heartbeat, true);
    }
  }
  bool is_due() { return !deadlines.take_due(store, {}).empty(); }

  static constexpr Ticks heartbeat = 50;
  state::Store store;
  Deadlines deadlines;
  Ticks now = 1;
};

TEST_F(DeadlinesTest, SE6ASessionHasAQuarterMoreThanItsTime) {
  serve(1'200);
  EXPECT_FALSE(is_due());
  serve(50);
  EXPECT_EQ(deadlines.take_due(store, {}), std::vector{encoded(command::End{session_id})});
  EXPECT_FALSE(is_due()) << "it is taken once";
}

TEST_F(DeadlinesTest, SE6ALeaseHasATwentiethMoreThanItsTime) {
  const SessionId lease = session_of(7);
  run(command::Open{{.id = lease, .ttl_ms = 1'000}});
  deadlines.follow(store);
  EXPECT_EQ(deadlines.left(*store.sessions().find(lease)), 1'000u);
  serve(1'000);
  EXPECT_EQ(deadlines.left(*store.sessions().find(lease)), 50u);
  EXPECT_FALSE(is_due());
  serve(50);
  EXPECT_EQ(deadlines.take_due(store, {}), std::vector{encoded(command::End{lease})});
}

TEST_F(DeadlinesTest, SE6ALeaseThatIsOpenedAgainHasItsOwnTime) {
  const command::Open open{{.id = session_of(7), .ttl_ms = 1'000}};
  run(open);
  deadlines.follow(store);
  serve(900);
  run(command::End{session_of(7)});
  run(open);
  deadlines.follow(store);
  deadlines.renew(*store.sessions().find(session_id));
  serve(1'000);
  EXPECT_FALSE(is_due());
  serve(50);
  EXPECT_TRUE(is_due());
}

TEST_F(DeadlinesTest, SE2OnlyTheTimeCountsInWhichTheLeaderCouldServe) {
  deadlines.advance(now += 10'000, heartbeat, true);   // it has slept
  deadlines.advance(now += 10'000, heartbeat, false);  // and was without a majority
  serve(1'150);
  EXPECT_FALSE(is_due());
  serve(50);
  EXPECT_TRUE(is_due());
}

TEST_F(DeadlinesTest, SE2ARoundWithoutAMajorityDoesNotCountHoweverLongItWas) {
  serve(1'000);
  for (int i = 0; i < 10; ++i) deadlines.advance(now += heartbeat, heartbeat, true);
  deadlines.end_round(heartbeat, false);
  serve(200);
  EXPECT_FALSE(is_due());
  serve(50);
  EXPECT_TRUE(is_due());
}

TEST_F(DeadlinesTest, SE6WhoIsBeingRenewedIsLeftAlone) {
  serve(1'250);
  EXPECT_TRUE(deadlines.take_due(store, {session_id}).empty());
  deadlines.renew(*store.sessions().find(session_id));
  EXPECT_FALSE(is_due());
}

TEST_F(DeadlinesTest, LO4ALockDelayIsLiftedWhenItIsOver) {
  run(command::End{session_id});
  deadlines.follow(store);
  serve(250);
  EXPECT_FALSE(is_due());
  serve(50);
  EXPECT_EQ(deadlines.take_due(store, {}), std::vector{encoded(command::Lift{"lock", store.revision()})});
}

}  // namespace
}  // namespace bellwether::replication::store_rules_test
