#include "api/kafka/fetch/scanned_times.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "protocol/limits.hpp"

namespace bellwether::kafka::scanned_times_test {
namespace {

constexpr PartitionId one{1};

// Each offset is a range of its own, and has itself as its timestamp.
void add_ascending(ScannedTimes& times, PartitionId partition, Offset count) {
  for (Offset at = 0; at < count; ++at) times.add(partition, {at, at + 1, static_cast<std::int64_t>(at)});
}

// Returns how many offsets a search reads in vain at worst, after add_ascending().
Offset most_read_in_vain(const ScannedTimes& times, PartitionId partition, Offset count) {
  Offset most = 0;
  for (Offset at = 0; at < count; at += 1 + count / 500) {
    const Offset candidate = times.first_candidate(partition, 0, static_cast<std::int64_t>(at)).offset;
    EXPECT_LE(candidate, at);
    most = std::max(most, at - candidate);
  }
  return most;
}

TEST(ScannedTimesOfAPartition, HaveTheLatestBoundOfEachOffset) {
  constexpr std::int64_t unknown = std::numeric_limits<std::int64_t>::max();
  std::mt19937 chance(1);
  ScannedTimes times;
  std::vector<std::int64_t> bounds(200, unknown);
  for (int round = 0; round < 5'000; ++round) {
    const Offset first = chance() % 180;
    const auto bound_ms = chance() % 20 == 0 ? unknown : static_cast<std::int64_t>(chance() % 8) - 1;
    const ScannedTimes::Range range{first, first + chance() % 12, bound_ms};
    times.add(one, range);
    for (Offset at = range.first; at < range.next; ++at) bounds[at] = bound_ms;
    const Offset from = chance() % 200;
    const auto time_ms = static_cast<std::int64_t>(chance() % 9);
    Offset expected = from;
    while (bounds[expected] < time_ms) ++expected;
    const auto candidate = times.first_candidate(one, from, time_ms);
    ASSERT_EQ(candidate.offset, expected) << round;
    Offset until = expected;
    while (bounds[until] == bounds[expected] && bounds[until] != unknown) ++until;
    ASSERT_EQ(candidate.known_until.value_or(expected), until) << round;
  }
}

TEST(ScannedTimesOfAPartition, AreEquallyPreciseForOldAndNewRecordsAfterManyMerges) {
  constexpr Offset count = 200'000;
  ScannedTimes times;
  add_ascending(times, one, count);
  EXPECT_LT(most_read_in_vain(times, one, count), count / 500);
  EXPECT_LT(times.memory_bytes(), 70'000U);
}

TEST(ScannedTimesOfAPartition, NeverMergeAnUnknownOffsetAway) {
  ScannedTimes times;
  for (Offset at = 0; at < 30'000; at += 3) times.add(one, {at, at + 2, 5});
  for (Offset at = 0; at < 30'000; at += 3) ASSERT_LE(times.first_candidate(one, at, 6).offset, at + 2);
}

TEST(ScannedTimesOfANode, ShareTheirMemoryFairly) {
  constexpr std::uint32_t partitions = 600;
  constexpr Offset count = 1'200;
  ScannedTimes times;
  for (std::uint32_t id = 0; id < partitions; ++id) {
    add_ascending(times, PartitionId{id}, count);
    ASSERT_LE(times.memory_bytes(), scanned_times_bytes_max);
  }
  EXPECT_GT(times.memory_bytes(), scanned_times_bytes_max / 2);
  for (const std::uint32_t id : {0U, partitions - 1})
    EXPECT_LT(most_read_in_vain(times, PartitionId{id}, count), 10U) << id;
}

TEST(ScannedTimesOfANode, StayWithinTheirMemoryWhilePartitionsComeAndGo) {
  ScannedTimes times;
  for (std::uint32_t id = 0; id < 3 * bellwether::limits::parts_max; ++id) {
    add_ascending(times, PartitionId{id}, 16);
    ASSERT_LE(times.memory_bytes(), scanned_times_bytes_max);
    ASSERT_EQ(times.first_candidate(PartitionId{id}, 0, 16).offset, 16U);
  }
}

}  // namespace
}  // namespace bellwether::kafka::scanned_times_test
