// The export of a compacted topic once went on for as long as the application wrote.
#include "node/reading/read_laps.hpp"

#include <gtest/gtest.h>

#include <initializer_list>

namespace bellwether::node::read_laps_test {
namespace {

bool ever_loses(std::initializer_list<std::uint64_t> lengths) {
  ReadLaps laps;
  Offset end = 10'000;
  laps.advance(0, end);
  for (const std::uint64_t messages : lengths) {
    laps.on_sent(messages);
    laps.advance(end, end + 10'000);
    end += 10'000;
    if (laps.is_losing()) return true;
  }
  return false;
}

TEST(ReadLaps, AReadLosesIfItsLapsDoNotShrink) {
  EXPECT_TRUE(ever_loses({1000, 990, 980, 970}));
  EXPECT_TRUE(ever_loses({1000, 2000, 4000, 8000}));
  EXPECT_TRUE(ever_loses({9000, 100, 50, 100}));
}

TEST(ReadLaps, AReadThatGainsGoesOn) {
  EXPECT_FALSE(ever_loses({1000, 900, 810, 730, 660, 590}));
  EXPECT_FALSE(ever_loses({1, 1000, 500, 600, 200}));
}

TEST(ReadLaps, AnyNumberOfPassesMayOvertakeOneLap) {
  ReadLaps laps;
  for (Offset next = 0; next < 100; ++next) {
    laps.advance(next, 100 + 1000 * next);
    laps.on_sent(1);
    EXPECT_FALSE(laps.is_losing());
  }
}

}  // namespace
}  // namespace bellwether::node::read_laps_test
