#include "replication/stability.hpp"

#include <gtest/gtest.h>

namespace bellwether::replication::stability_test {
namespace {

// Returns for how many heartbeats the member has to be healthy after one more outage.
int wait_after_outage(Stability& member, bool is_excused = false) {
  member.on_healthy(1);
  if (is_excused) member.excuse_outage();
  member.on_healthy(1);
  member.on_failure();
  member.on_failure();
  int waited = 0;
  for (; !member.is_stable(); ++waited) member.on_healthy(1);
  return waited;
}

TEST(Stability, EachFailureLengthensTheWaitUntilAllAreForgotten) {
  Stability member;
  for (const int wait : {10, 40, 160, 640, 2'560, 2'560}) EXPECT_EQ(wait_after_outage(member), wait);
  member.on_healthy(6'000);
  EXPECT_EQ(wait_after_outage(member), 10);
}

TEST(Stability, AnOrderlyStopIsNoFailure) {
  Stability member;
  EXPECT_EQ(wait_after_outage(member, true), 0);
  EXPECT_EQ(wait_after_outage(member), 10);
}

}  // namespace
}  // namespace bellwether::replication::stability_test
