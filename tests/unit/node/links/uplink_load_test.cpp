#include "node/links/uplink_load.hpp"

#include <gtest/gtest.h>

namespace bellwether::node::uplink_load_test {
namespace {

constexpr std::uint64_t mb = 1'000'000;

class UplinkLoadTest : public testing::Test {
 protected:
  std::optional<double> after(const UplinkLoad::Sample& sample, int count = 10) {
    for (int i = 0; i < count; ++i) load.observe(sample, now += std::chrono::milliseconds(100));
    return load.own_weight();
  }
  UplinkLoad load;
  UplinkLoad::Time now;
};

TEST_F(UplinkLoadTest, IsFullOnlyWhileClientsAndHeartbeatsWait) {
  EXPECT_FALSE(after({0, 12 * mb, 1, true}, 5));
  EXPECT_FALSE(after({12 * mb, mb, 0, true}));
  EXPECT_EQ(after({0, 12 * mb, 1, true}), 1);
  EXPECT_FALSE(after({}));
  EXPECT_EQ(load.full_rate(), 12 * mb);
  after({}, 6'000);
  EXPECT_EQ(load.full_rate(), 0U);
}

TEST_F(UplinkLoadTest, LeavesLessToConsumersBesideReplication) {
  EXPECT_EQ(after({3 * mb, 9 * mb, 1, true}), 0.5);
  EXPECT_EQ(after({7 * mb, 5 * mb, 1, true}), 0);
  EXPECT_EQ(after({11 * mb, mb, 0, true}), 0);
  EXPECT_FALSE(after({2 * mb, mb, 0, true}));
}

TEST_F(UplinkLoadTest, IsNotFullForClientsThatAreSlowByThemselves) {
  EXPECT_FALSE(after({0, 3 * mb, 3, false}));
  EXPECT_FALSE(after({0, 110 * mb, 1, false}));
  EXPECT_TRUE(after({0, 110 * mb, 3, false})) << "a fair queue delays no heartbeat";
  EXPECT_FALSE(after({0, 36 * mb, 3, false}));
}

}  // namespace
}  // namespace bellwether::node::uplink_load_test
