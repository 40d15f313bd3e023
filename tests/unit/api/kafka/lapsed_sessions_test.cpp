// A classic group after a pause of its coordinator that has outlasted the members' sessions (KA7).
#include <gtest/gtest.h>

#include "api/kafka/groups/classic_group.hpp"

namespace bellwether::kafka::lapsed_sessions_test {
namespace {

constexpr std::int32_t session_ms = 45'000;

// The group has one member, with the id `former`.
class LapsedSessions : public testing::Test {
 protected:
  LapsedSessions() {
    environment.make_id = [this] { return std::to_string(++ids); };
    environment.real_time_ms = [this] { return environment.now + paused_ms; };
    join();
    former = joined.value().member_id;
    group.sync({"g", 1, {former}}, {[](const SyncGroupResponse&) {}});
    EXPECT_TRUE(group.take_write());
    group.on_stored();
  }

  void deliver() {
    for (const auto& respond : std::exchange(environment.responses, {})) respond();
  }
  void join() {
    JoinGroupRequest request;
    request.session_timeout_ms = session_ms;
    request.rebalance_timeout_ms = 300'000;
    request.protocol_type = "other";
    request.protocols = {{"range", {}}};
    joined.reset();
    group.join(request, {[this](JoinGroupResponse response) { joined = std::move(response); }});
    deliver();
  }
  void pass(std::uint64_t ms) {
    for (const std::uint64_t end = environment.now + ms; environment.now < end;) {
      environment.now += GroupEnvironment::step_ms_max;
      if (group.due() <= environment.now + 1'000) group.on_time();
      deliver();
    }
  }

  int ids = 0;
  std::uint64_t paused_ms = 0;
  GroupEnvironment environment;
  ClassicGroup group{environment, nullptr};
  std::optional<JoinGroupResponse> joined;
  std::string former;
};

// librdkafka joins under a new id after such a pause, and its group once idled for another session.
TEST_F(LapsedSessions, ARebalanceWaitsOnlyBrieflyForALapsedMember) {
  paused_ms = 50'000;
  join();
  pass(5'000);
  EXPECT_FALSE(joined);
  pass(2'000);
  EXPECT_EQ(joined.value().members.size(), 1U);
}

TEST_F(LapsedSessions, AMemberThatSendsAHeartbeatKeepsItsSession) {
  paused_ms = 50'000;
  join();
  pass(3'000);
  EXPECT_EQ(group.heartbeat(1, {former}), Code::rebalance_in_progress);
  pass(session_ms);
  EXPECT_FALSE(joined);
}

TEST_F(LapsedSessions, AShorterPauseEndsNoSessionBeforeItsTimeout) {
  paused_ms = 20'000;
  join();
  pass(25'000);
  EXPECT_FALSE(joined);
}

TEST_F(LapsedSessions, APauseAloneCausesNoRebalance) {
  paused_ms = 50'000;
  pass(session_ms);
  EXPECT_EQ(group.heartbeat(1, {former}), Code::none);
}

}  // namespace
}  // namespace bellwether::kafka::lapsed_sessions_test
