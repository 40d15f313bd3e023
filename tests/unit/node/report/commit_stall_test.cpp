#include "node/report/commit_stall.hpp"

#include <gtest/gtest.h>

namespace bellwether::node::commit_stall_test {
namespace {

using namespace std::chrono_literals;

class CommitStallTest : public testing::Test {
 protected:
  bool holds_after(std::chrono::seconds time) {
    for (const auto end = now + time; now < end; now += 100ms) stall.observe(progress, now);
    return stall.holds();
  }

  CommitStall stall{100ms};
  CommitStall::Progress progress{.committed = 7, .is_waiting = true};
  CommitStall::Clock::time_point now;
};

TEST_F(CommitStallTest, LastsFromTenSecondsWithoutACommitUntilTheNextOne) {
  EXPECT_FALSE(holds_after(9s));
  EXPECT_TRUE(holds_after(2s));
  ++progress.committed;
  EXPECT_FALSE(holds_after(1s));
}

TEST_F(CommitStallTest, ALeaderThatAlwaysHasABacklogDoesNotStall) {
  for (; progress.committed < 20; ++progress.committed) EXPECT_FALSE(holds_after(8s));
}

TEST_F(CommitStallTest, TimeDoesNotCountWhileIdleOrWithoutAMajorityOrPaused) {
  progress.is_waiting = false;
  EXPECT_FALSE(holds_after(60s));
  progress.is_waiting = true;
  progress.hears_majority = false;
  EXPECT_FALSE(holds_after(60s));
  progress.hears_majority = true;
  now += 60s;
  EXPECT_FALSE(holds_after(5s));
}

TEST_F(CommitStallTest, FullDisksBeginItEarlierAndFreeSpaceAloneDoesNotEndIt) {
  progress.lacks_space = true;
  EXPECT_TRUE(holds_after(3s));
  progress.lacks_space = false;
  EXPECT_TRUE(holds_after(1s));
}

}  // namespace
}  // namespace bellwether::node::commit_stall_test
