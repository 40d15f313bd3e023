#include "storage/segment_supply.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "samples.hpp"

namespace bellwether::storage::segment_supply_test {
namespace {

// Runs a job at once, unless it has a delay.
struct DelayedJobs : Background {
  void add(Job job) override { job(); }
  void add_after(std::chrono::milliseconds /*delay*/, Job job) override { delayed.push_back(std::move(job)); }
  void pass_time() {
    for (const Job& job : std::exchange(delayed, {})) job();
  }

  std::vector<Job> delayed;
};

class SegmentSupplyTest : public testing::Test {
 protected:
  static constexpr std::uint64_t segment_bytes = 3 * limits::mib;

  SegmentSupplyTest() { supply.prepare_after({.number = 1, .bytes = segment_bytes}); }

  test::MemoryFolder memory;
  std::unique_ptr<Folder> folder = memory.folder();
  DelayedJobs background;
  RoomGauge gauge{{}, segment_bytes};
  SegmentSupply supply{*folder, background, gauge, {.segment_bytes = segment_bytes}, std::nullopt, {}};
};

// Without the pauses, a producer's requests piled up for 0.3 s whenever a segment got its zeros.
TEST_F(SegmentSupplyTest, APauseFollowsEachMibOfZeros) {
  const int after_first_step = memory.operations();
  for (int steps = 1; steps <= 2; ++steps) {
    background.pass_time();
    EXPECT_EQ(memory.operations(), after_first_step + steps);
  }
  EXPECT_TRUE(background.delayed.empty());
  EXPECT_EQ(supply.take().value().zeroed_to, segment_bytes);
}

TEST_F(SegmentSupplyTest, ASegmentThatIsTakenDuringAPauseGetsNoMoreZeros) {
  const OpenSegment taken = supply.take().value();
  EXPECT_EQ(taken.zeroed_to, segment_header_bytes + limits::mib);
  supply.prepare_after(taken.header);
  const int operations = memory.operations();
  const Background::Job next_step = background.delayed.front();
  next_step();
  EXPECT_EQ(memory.operations(), operations);
}

}  // namespace
}  // namespace bellwether::storage::segment_supply_test
