#include "node/links/uplink_share.hpp"

#include <gtest/gtest.h>

namespace bellwether::node::uplink_share_test {
namespace {

using namespace std::chrono_literals;

constexpr UplinkShare::Time start{1h};
// Two followers and 48 consumers share 12 MB/s evenly.
UplinkShare::Sample crowded(bool is_member_waiting = true) {
  return {is_member_waiting, 480'000, std::vector<std::uint64_t>(48, 240'000), 11'520'000};
}

TEST(UplinkShare, ConsumersKeepHalfWhileAMemberWaits) {
  UplinkShare share;
  share.observe(crowded(false), start);
  EXPECT_FALSE(share.limit());
  share.observe(crowded(), start);
  EXPECT_EQ(share.limit(), 6'000'000 / 48);
}

TEST(UplinkShare, ConsumersThatTakeLittleAreNotLimited) {
  UplinkShare share;
  share.observe({true, 6'000'000, {3'000'000, 3'000'000}, 6'000'000}, start);
  EXPECT_FALSE(share.limit());
}

TEST(UplinkShare, ConsumersThatKeepUpAreNotLimitedForADistantMember) {
  UplinkShare share;
  share.observe({true, 2'000'000, std::vector<std::uint64_t>(8, 1'000'000), 0}, start);
  EXPECT_FALSE(share.limit());
}

TEST(UplinkShare, AMemberThatIsSlowByItselfDoesNotLowerTheLimitFurther) {
  UplinkShare share;
  share.observe(crowded(), start);
  share.observe({true, 480'000, std::vector<std::uint64_t>(48, 125'000)}, start + 5s);
  EXPECT_EQ(share.limit(), 125'000);
  share.observe(crowded(), start + UplinkShare::measured_every);
  EXPECT_FALSE(share.limit());
}

TEST(UplinkShare, QuietConsumersLeaveTheirPartToTheOthers) {
  UplinkShare share;
  share.observe(crowded(), start);
  share.observe({true, 480'000, {125'000, 125'000, 1'000}}, start + 100ms);
  EXPECT_EQ(share.limit(), 3'000'000);
}

TEST(UplinkShare, TheLimitEndsSoonAfterTheWait) {
  UplinkShare share;
  share.observe(crowded(), start);
  share.observe(crowded(false), start + 100ms);
  EXPECT_TRUE(share.limit());
  share.observe(crowded(false), start + UplinkShare::kept_for);
  EXPECT_FALSE(share.limit());
}

}  // namespace
}  // namespace bellwether::node::uplink_share_test
