// A member that lacked 150 MB once counted as in sync and as ready, because it was fewer than 1,000 entries behind.
#include "node/links/in_sync.hpp"

#include <gtest/gtest.h>

namespace bellwether::node::in_sync_test {
namespace {

using namespace std::chrono_literals;

class InSyncTest : public testing::Test {
 protected:
  bool holds_after(std::chrono::milliseconds passed, Index has, Index committed) {
    now_ += passed;
    member_.observe(has, committed, now_, 2s);
    return member_.holds();
  }

  InSync member_;
  InSync::Time now_;
};

TEST_F(InSyncTest, AReturningMemberNeedsAllThatItMissed) {
  EXPECT_FALSE(holds_after(0ms, 10, 160));
  EXPECT_FALSE(holds_after(100ms, 159, 160));
  EXPECT_TRUE(holds_after(100ms, 160, 160));
  member_.on_silence();
  EXPECT_FALSE(holds_after(100ms, 160, 161));
}

TEST_F(InSyncTest, AfterALongCatchUpItAlsoNeedsWhatCameMeanwhile) {
  EXPECT_FALSE(holds_after(0s, 10, 160));
  EXPECT_FALSE(holds_after(10s, 160, 200));
  EXPECT_TRUE(holds_after(1s, 200, 205));
}

TEST_F(InSyncTest, UnderLoadItStaysInSyncUntilItStopsKeepingUp) {
  EXPECT_TRUE(holds_after(0s, 0, 0));
  for (Index has = 0; has < 50'000; has += 5'000) EXPECT_TRUE(holds_after(100ms, has, has + 5'000));
  EXPECT_TRUE(holds_after(1900ms, 49'999, 90'000));
  EXPECT_FALSE(holds_after(1ms, 49'999, 90'000));
}

TEST_F(InSyncTest, ProgressOnOlderEntriesBuysNoTimeForNewerOnes) {
  EXPECT_TRUE(holds_after(0s, 0, 0));
  EXPECT_TRUE(holds_after(100ms, 0, 1));
  EXPECT_TRUE(holds_after(100ms, 0, 2));
  EXPECT_TRUE(holds_after(1700ms, 1, 2));
  EXPECT_FALSE(holds_after(201ms, 1, 2));
}

}  // namespace
}  // namespace bellwether::node::in_sync_test
