#include "node/links/own_sync.hpp"

#include <gtest/gtest.h>

namespace bellwether::node::own_sync_test {
namespace {

using namespace std::chrono_literals;
using enum service::SyncState;

class OwnSyncTest : public testing::Test {
 protected:
  OwnSync::State after(std::chrono::milliseconds passed, const OwnSync::Progress& progress) {
    now_ += passed;
    member_.observe(progress, now_);
    return member_.state(now_);
  }
  OwnSync::State led(std::chrono::milliseconds passed, Index has, Index committed) {
    return after(passed, {has, committed, now_ + passed, true});
  }

  OwnSync member_{1500ms};
  OwnSync::Time now_;
};

TEST_F(OwnSyncTest, TheClusterIsLostAfterFiveSecondsWithoutALeader) {
  led(0ms, 5, 5);
  for (int second = 1; second <= 5; ++second) {
    EXPECT_EQ(member_.contact(), service::Contact::kept);
    after(1s, {5, 5});
  }
  EXPECT_EQ(member_.contact(), service::Contact::no_leader);
  led(10ms, 5, 5);
  EXPECT_EQ(member_.contact(), service::Contact::kept);
}

TEST_F(OwnSyncTest, ASteadyLagKeepsTheContactAndAStallLosesIt) {
  for (Index has = 0; has < 200; ++has) {
    led(100ms, has, has + 30);
    ASSERT_EQ(member_.contact(), service::Contact::kept);
  }
  for (int second = 0; second < 3; ++second) led(1s, 200, 230);
  EXPECT_EQ(member_.contact(), service::Contact::far_behind);
}

TEST_F(OwnSyncTest, APausedMemberGetsAMomentToHearTheLeader) {
  led(0ms, 5, 5);
  led(1h, 5, 5);
  after(1s, {5, 5});
  EXPECT_EQ(member_.contact(), service::Contact::kept);
  after(1s, {5, 5});
  EXPECT_NE(member_.contact(), service::Contact::kept);
}

// A restarted member that knew the leader, but had no report from it yet, said "ready" with 37 of 100 messages.
TEST_F(OwnSyncTest, ARestartedMemberNeedsTheLeadersReportAndAllThatItNames) {
  EXPECT_EQ(after(0ms, {5, 5, OwnSync::Time::min(), true}), unknown);
  EXPECT_EQ(led(10ms, 37, 100), behind);
  EXPECT_EQ(led(10ms, 100, 101), in_sync);
}

TEST_F(OwnSyncTest, AQuickElectionChangesNothing) {
  EXPECT_EQ(led(0ms, 5, 5), in_sync);
  EXPECT_EQ(after(300ms, {.has = 5, .committed = 6, .hears_majority = true}), in_sync);
  EXPECT_EQ(led(10ms, 5, 7), in_sync);
}

TEST_F(OwnSyncTest, AMemberIsBehindOnlyBesideAMajority) {
  EXPECT_EQ(led(0ms, 5, 5), in_sync);
  EXPECT_EQ(led(1000ms, 5, 9), in_sync);
  EXPECT_EQ(led(501ms, 5, 9), behind);
  EXPECT_EQ(after(400ms, {.has = 5, .committed = 9, .hears_majority = true}), behind);
  EXPECT_EQ(after(100ms, {.has = 5, .committed = 9}), unknown);
}

TEST_F(OwnSyncTest, APausedProcessDoesNotTrustTheReportsInItsSockets) {
  EXPECT_EQ(led(0ms, 5, 5), in_sync);
  EXPECT_EQ(member_.state(now_ + 9s), unknown);
  EXPECT_EQ(led(9s, 5, 5), unknown);
  EXPECT_EQ(led(750ms, 50, 50), in_sync);
}

}  // namespace
}  // namespace bellwether::node::own_sync_test
