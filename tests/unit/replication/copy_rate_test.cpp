#include "replication/copy_rate.hpp"

#include <gtest/gtest.h>

namespace bellwether::replication::copy_rate_test {
namespace {

class CopyRateTest : public testing::Test {
 protected:
  double after(Ticks wait, std::uint64_t bytes) {
    rate.on_lacking(now);
    rate.on_acknowledged(bytes, now += wait, 100);
    return rate.at(now, 0, 500);
  }

  CopyRate rate;
  Ticks now = 0;
};

// A small entry was acknowledged just before the large one that had arrived with it, and the rate came out tenfold.
TEST_F(CopyRateTest, ABurstBelongsToTheWaitBeforeIt) {
  after(990, 1);
  EXPECT_EQ(after(10, 1'999), 2);
}

TEST_F(CopyRateTest, TheBestOfFiveSamplesCountsAndIdleTimeDoesNot) {
  now += 10'000;
  EXPECT_EQ(after(100, 800), 8);
  for (int samples = 0; samples < 4; ++samples) EXPECT_EQ(after(100, 100), 8);
  EXPECT_EQ(after(100, 100), 1);
}

TEST_F(CopyRateTest, AMemberWhoseNextChunkIsOverdueHasNoRate) {
  after(100, 100);
  rate.on_lacking(now);
  EXPECT_EQ(rate.at(now + 2'500, 1'000, 500), 1);
  EXPECT_EQ(rate.at(now + 2'501, 1'000, 500), 0);
}

}  // namespace
}  // namespace bellwether::replication::copy_rate_test
