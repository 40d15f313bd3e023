#include "node/report/one_way_links.hpp"

#include <gtest/gtest.h>

namespace bellwether::node::one_way_links_test {
namespace {

using namespace std::chrono_literals;

class OneWayLinksTest : public testing::Test {
 protected:
  void hear_for(std::chrono::seconds time, bool loses_packets = false) {
    for (const auto end = now + time; now < end; now += 100ms) links.on_heartbeat(peer, loses_packets, now);
  }

  const NodeId peer{2};
  OneWayLinks links;
  OneWayLinks::Time now;
};

TEST_F(OneWayLinksTest, AMemberHasSomeSecondsToConnectBack) {
  links.on_up(peer, now);
  EXPECT_FALSE(links.is_not_dialled_by(peer, now + 2s));
  EXPECT_TRUE(links.is_not_dialled_by(peer, now + 4s));
  links.on_accepted(peer);
  EXPECT_FALSE(links.is_not_dialled_by(peer, now + 4s));
}

TEST_F(OneWayLinksTest, AMemberCountsAsBlockedOnlyWhileItIsHeard) {
  hear_for(2s);
  EXPECT_FALSE(links.cannot_connect_to(peer, now));
  hear_for(2s);
  EXPECT_TRUE(links.cannot_connect_to(peer, now));
  EXPECT_FALSE(links.cannot_connect_to(peer, now + 6s));
  links.on_up(peer, now);
  hear_for(9s);
  EXPECT_FALSE(links.cannot_connect_to(peer, now));
  hear_for(4s, true);
  EXPECT_TRUE(links.cannot_connect_to(peer, now));
}

TEST_F(OneWayLinksTest, NoFirewallIsBlamedForAMemberThatFallsSilent) {
  links.on_accepted(peer);
  links.on_up(peer, now);
  hear_for(1s, true);
  EXPECT_FALSE(links.cannot_connect_to(peer, now + 4s));
  links.on_closed(peer);
  EXPECT_FALSE(links.is_not_dialled_by(peer, now + 60s));
}

}  // namespace
}  // namespace bellwether::node::one_way_links_test
