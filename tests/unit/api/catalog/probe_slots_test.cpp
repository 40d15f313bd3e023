// Hanging checks once took all slots in the order of their names, so a dead service stayed passing.
#include "api/catalog/probe_slots.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>

namespace bellwether::catalog::probe_slots_test {
namespace {

struct Waiting {
  int due = 0;
  bool is_slow = false;
};

std::vector<std::shared_ptr<Waiting>> newest_first(bool are_slow) {
  std::vector<std::shared_ptr<Waiting>> checks;
  for (int due = 600; due > 0; --due) checks.push_back(std::make_shared<Waiting>(Waiting{due, are_slow}));
  return checks;
}

TEST(ProbeSlots, TheCheckThatHasWaitedLongestGoesFirst) {
  ProbeSlots slots;
  const auto checks = newest_first(false);
  EXPECT_EQ(slots.take(checks).size(), ProbeSlots::probes_at_once_max);
  EXPECT_TRUE(slots.take(checks).empty());
  slots.release(false);
  EXPECT_THAT(slots.take(checks), testing::ElementsAre(checks.back()));
}

TEST(ProbeSlots, SlowChecksLeaveSlotsForTheOthers) {
  ProbeSlots slots;
  const auto checks = newest_first(true);
  EXPECT_EQ(slots.take(checks).size(), ProbeSlots::slow_probes_max);
  checks.front()->is_slow = false;
  slots.release(true);
  EXPECT_THAT(slots.take(checks), testing::UnorderedElementsAre(checks.front(), checks.back()));
}

}  // namespace
}  // namespace bellwether::catalog::probe_slots_test
