#include "storage/cleaner/cleaner_throttle.hpp"

#include <gtest/gtest.h>

namespace bellwether::storage::cleaner_throttle_test {
namespace {

using namespace std::chrono_literals;

class CleanerThrottleTest : public testing::Test {
 protected:
  bool may_step_after(std::chrono::milliseconds passed, std::uint64_t appended_bytes) {
    return throttle_.may_step(now_ += passed, position_ += appended_bytes);
  }
  Pace pace_after(std::chrono::milliseconds passed, std::uint64_t appended_bytes) {
    may_step_after(passed, appended_bytes);
    return throttle_.pace();
  }

  CleanerThrottle::Clock::time_point now_{1h};
  std::uint64_t position_ = 1000;
  CleanerThrottle throttle_{now_, position_};
};

TEST_F(CleanerThrottleTest, IsGentleOnlyBesideAppends) {
  EXPECT_EQ(pace_after(1ms, 0), Pace::background);
  EXPECT_EQ(pace_after(1ms, 100), Pace::gentle);
  EXPECT_EQ(pace_after(1ms, 0), Pace::gentle);
  EXPECT_EQ(pace_after(CleanerThrottle::log_idle_after, 0), Pace::background);
}

TEST_F(CleanerThrottleTest, StopsBeingGentleWhenWorkPilesUpUntilItIsIdle) {
  EXPECT_EQ(pace_after(1ms, 100), Pace::gentle);
  EXPECT_EQ(pace_after(CleanerThrottle::gentle_time_max, 100), Pace::background);
  throttle_.on_idle();
  EXPECT_EQ(pace_after(1ms, 100), Pace::gentle);
  EXPECT_EQ(pace_after(1ms, CleanerThrottle::gentle_growth_bytes_max), Pace::background);
}

TEST_F(CleanerThrottleTest, ReadsFourTimesTheLogsRateOnlyAfterSecondsWithoutAPause) {
  may_step_after(1ms, 100);
  may_step_after(CleanerThrottle::behind_after, 100);
  throttle_.on_step(now_, Pace::gentle, 8 * limits::mib);
  EXPECT_FALSE(may_step_after(0ms, limits::mib));
  may_step_after(CleanerThrottle::behind_after, 100);
  throttle_.on_step(now_, Pace::background, 8 * limits::mib);
  EXPECT_TRUE(may_step_after(0ms, limits::mib));
}

TEST_F(CleanerThrottleTest, OnlyAGentleStepIsFollowedByAPause) {
  EXPECT_EQ(throttle_.on_step(now_ + 2ms, Pace::gentle, 0), 6ms);
  EXPECT_EQ(throttle_.on_step(now_ + 1s, Pace::gentle, 0), 20ms);
  EXPECT_EQ(throttle_.on_step(now_ + 2ms, Pace::background, 0), 0ms);
}

TEST_F(CleanerThrottleTest, ReadsArePaidForByTimeAndAppendsUnlessTheyAreUrgent) {
  throttle_.on_step(now_, Pace::full_speed, 100 * limits::mib);
  EXPECT_TRUE(may_step_after(0ms, 0));
  throttle_.on_step(now_, Pace::background, CleanerThrottle::bytes_per_second + limits::mib);
  EXPECT_FALSE(may_step_after(1s, limits::mib - 1));
  EXPECT_TRUE(may_step_after(0ms, 1));
}

}  // namespace
}  // namespace bellwether::storage::cleaner_throttle_test
