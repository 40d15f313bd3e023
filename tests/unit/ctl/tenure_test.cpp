#include "ctl/jobs/tenure.hpp"

#include <gtest/gtest.h>

namespace bellwether::ctl::tenure_test {
namespace {

using namespace std::chrono_literals;

constexpr BootClock::time_point renewed{1h};
constexpr Tenure tenure{.renewed = renewed, .ttl = 15s};

TEST(Tenure, TheCommandHasTimeToEndBeforeOthersMayBegin) {
  EXPECT_EQ(renewed + 15s, tenure.ends());
  EXPECT_EQ(renewed + 20s, tenure.killed_at(tenure.ends()));
}

TEST(Tenure, AfterALongSuspensionTheCommandHasNone) {
  const auto wakes_up = renewed + 8h;
  EXPECT_LT(tenure.killed_at(wakes_up), wakes_up);
}

}  // namespace
}  // namespace bellwether::ctl::tenure_test
