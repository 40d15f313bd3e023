// A log that overwrites the files of dropped segments recovers like any other, and keeps none of their data.
#include "storage/segment_pool.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>

#include "unthreaded_log.hpp"

namespace bellwether::storage::segment_pool_test {
namespace {

using test::Image;

bool has_dropped_data(const Image& image) {
  return std::ranges::any_of(image, [](const auto& file) {
    return !std::ranges::search_n(file.second, 16, std::byte{'d'}).empty();
  });
}

std::ptrdiff_t retired_files(const Image& image) {
  return std::ranges::count_if(image, [](const auto& file) { return file.first.ends_with(retired_suffix); });
}

struct BusyLog : test::UnthreadedLog {
  // The messages of these segments consist of the letter d, and will be dropped.
  BusyLog() { EXPECT_TRUE(apply({test::promise(1)}) && append(50, std::string(300, 'd')) && append(5)); }

  bool apply(const std::vector<replication::Record>& records) {
    for (const auto& record : records) EXPECT_TRUE(state.replay(record));
    return write(records);
  }
  bool append(int count, const std::string& message = std::string(1000, 'k')) {
    for (; count > 0; --count) {
      const Index index = state.last() + 1;
      if (!apply({test::append(index, {test::batch(index, message)}), replication::DecidedRecord{index}}))
        return false;
      acknowledged = index;
    }
    return true;
  }
  bool drop() { return apply({replication::CompactRecord{test::snapshot_of(state)}}); }
  // Afterwards a full segment, the active one and the next one are in reused files.
  bool reuse() { return drop() && append(9); }

  replication::StableState state;
  Index acknowledged = 0;
};

TEST(SegmentPool, OldRecordsInReusedFilesAreNeitherEntriesNorDamage) {
  BusyLog log;
  ASSERT_TRUE(log.reuse());
  const Image image = log.memory.durable();
  EXPECT_TRUE(has_dropped_data(image));
  const auto reading = test::read(image);
  ASSERT_TRUE(reading) << reading.error().what;
  EXPECT_TRUE(reading->segment.is_reused && reading->spare.value_or(SegmentHeader()).is_reused);
  EXPECT_EQ(test::summary(reading->state), test::summary(log.state));
  EXPECT_EQ(reading->report.torn_bytes, 0U);
}

TEST(SegmentPool, APowerCutAtAnyOperationLosesNothingAcknowledged) {
  bool is_complete = false;
  for (int operation = 0; !is_complete; ++operation) {
    BusyLog log;
    log.memory.cut_power_at(log.memory.operations() + operation);
    is_complete = log.reuse() && log.files.writer().write_mark();
    for (unsigned seed = 0; seed < 4; ++seed) {
      std::mt19937 random(seed);
      const Image image = log.memory.torn([&] { return seed > 0 && random() % 3 > 0; });
      const auto reading = test::read(image);
      ASSERT_TRUE(reading) << operation << ": " << reading.error().what;
      EXPECT_GE(reading->state.last(), log.acknowledged);
      EXPECT_LE(reading->state.last(), log.state.last());
      test::UnthreadedLog restarted(image);
      restarted.files.drop_before(index_of(reading->state.base()));
      restarted.jobs.hurry();
      EXPECT_EQ(has_dropped_data(restarted.memory.durable()), !reading->state.base()) << operation;
      EXPECT_EQ(test::summary(test::read(restarted.memory.durable()).value().state),
                test::summary(reading->state));
    }
  }
}

// The previous segment then looks like the active one with a torn ending.
TEST(SegmentPool, AReusedSegmentWithABrokenOpeningIsNotTakenForUnused) {
  BusyLog log;
  ASSERT_TRUE(log.reuse());
  const auto segments = log.files.map().segments();
  const SegmentPlace& full = segments[segments.size() - 2];
  for (const bool is_zeroed : {false, true}) {
    Image image = log.memory.durable();
    image.erase(segment_name(full.header.number + 2));
    test::segment(image, full.header.number)[full.end - full.header.start - 1] ^= std::byte{1};
    const auto records =
        std::span(test::segment(image, full.header.number + 1)).subspan(segment_header_bytes);
    std::ranges::fill(is_zeroed ? records.first(reused_cleared_bytes) : records,
                      is_zeroed ? std::byte{0} : std::byte{1});
    EXPECT_FALSE(test::read(image)) << is_zeroed;
  }
}

TEST(SegmentPool, DroppedDataIsGoneOnceTheLogIsIdleOrSlow) {
  for (const bool is_idle : {false, true}) {
    BusyLog log;
    ASSERT_TRUE(log.reuse());
    ASSERT_TRUE(!is_idle || log.files.writer().write_mark());
    log.jobs.pass(SegmentPool::busy_interval);
    ASSERT_TRUE(is_idle || log.append(1, "k"));
    EXPECT_FALSE(has_dropped_data(log.memory.durable()));
    EXPECT_FALSE(log.files.segment_pool().has_stale_data());
  }
}

TEST(SegmentPool, DroppedDataIsGoneAfterARestart) {
  BusyLog log;
  ASSERT_TRUE(log.reuse());
  ASSERT_GT(retired_files(log.memory.durable()), 0);
  test::UnthreadedLog restarted(log.memory.durable());
  restarted.jobs.hurry();
  EXPECT_FALSE(has_dropped_data(restarted.memory.durable()));
}

TEST(SegmentPool, APurgeCanWaitUntilABusyLogHasNoDroppedData) {
  BusyLog log;
  ASSERT_TRUE(log.reuse());
  log.files.segment_pool().suspend();
  log.jobs.hurry();
  EXPECT_TRUE(log.files.segment_pool().has_stale_data());
  ASSERT_TRUE(log.drop());
  EXPECT_FALSE(log.files.segment_pool().has_stale_data());
  EXPECT_FALSE(has_dropped_data(log.memory.durable()));
}

TEST(SegmentPool, OnlyAsManyFilesAreKeptAsTheLogHasRecentlyNeeded) {
  for (const int segments : {0, 1, 2}) {
    BusyLog log;
    log.jobs.pass(SegmentPool::demand_interval);
    ASSERT_TRUE(log.append(3 * segments) && log.drop());
    EXPECT_EQ(retired_files(log.memory.written()), segments < 2 ? 0 : segments);
  }
}

TEST(SegmentPool, AFileThatIsStillOpenIsNotOverwritten) {
  BusyLog log;
  const auto reader = log.memory.folder()->open(segment_name(1)).value();
  const memory::Contents before = log.memory.written().at(segment_name(1));
  ASSERT_TRUE(log.reuse());
  memory::Contents after(before.size());
  ASSERT_TRUE(reader->read(0, after));
  EXPECT_EQ(after, before);
}

}  // namespace
}  // namespace bellwether::storage::segment_pool_test
