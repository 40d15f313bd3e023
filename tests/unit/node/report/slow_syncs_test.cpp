#include "node/report/slow_syncs.hpp"

#include <gtest/gtest.h>

namespace bellwether::node::slow_syncs_test {
namespace {

using namespace std::chrono_literals;

TEST(SlowSyncs, OnlyALastingRuleCounts) {
  SlowSyncs syncs;
  SlowSyncs::Clock::time_point now{1h};
  const auto after = [&](int count, std::chrono::milliseconds took) {
    for (int left = count; left > 0; --left) syncs.on_sync(took, now += took);
    return syncs.usual_if_slow(now);
  };
  EXPECT_FALSE(after(2, 20s));
  EXPECT_FALSE(after(2, 1ms));
  EXPECT_FALSE(after(30, 300ms));
  EXPECT_EQ(after(10, 300ms), 300ms);
  EXPECT_EQ(after(1, 1ms), 300ms);
  EXPECT_FALSE(syncs.usual_if_slow(now + 6min));
  EXPECT_FALSE(after(5, 1ms));
}

}  // namespace
}  // namespace bellwether::node::slow_syncs_test
