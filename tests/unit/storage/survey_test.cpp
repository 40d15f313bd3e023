#include "storage/cleaner/survey.hpp"

#include <gtest/gtest.h>

#include <algorithm>

#include "log_of_parts.hpp"
#include "unthreaded_log.hpp"

namespace bellwether::storage::survey_test {

// The cleaner used to copy an eighth of a topic with `retention.bytes`, moments before the next trim.
TEST(Survey, TheOldestDataOfAFullPartitionIsExpiringOnlyWhileThePartitionGrows) {
  test::LogOfParts model(1);
  for (int segment = 0; segment < 20; ++segment) {
    model.time_ms += 2'000;
    model.add_groups({{.part = 1, .bytes = 3'000}});
  }
  test::UnthreadedLog log;
  ASSERT_TRUE(log.write({test::promise(1), model.record_from(1), replication::DecidedRecord{model.last()}}));
  BatchSource source(log.files, test::small_segment_bytes);
  Survey survey(log.files, source);
  const auto expiring = [&](std::uint64_t retain_bytes, std::uint64_t idle_ms) {
    const Manifest manifest;
    const state::LiveTable table{
        model.last(), {{.id = PartitionId{1}, .partition = PartitionId{1}, .retain_bytes = retain_bytes}}};
    const Survey::Terms terms{manifest, table, model.last(), false, model.time_ms + idle_ms};
    survey.sweep(terms);
    return std::ranges::count_if(survey.layout(terms).segments, &Extent::is_expiring);
  };
  EXPECT_EQ(expiring(60'000, 0), 4);
  EXPECT_TRUE(survey.expects_growth());
  EXPECT_EQ(expiring(60'000, 5'000), 0);
  EXPECT_FALSE(survey.expects_growth());
  EXPECT_EQ(expiring(90'000, 0), 0);
}

TEST(Survey, PackedBatchesOfTheNewestSegmentAreDead) {
  test::LogOfParts model(1);
  model.add_groups({{.part = 1, .bytes = 2'000}});
  test::UnthreadedLog log;
  ASSERT_TRUE(log.write({test::promise(1), model.record_from(1), replication::DecidedRecord{model.last()}}));
  BatchSource source(log.files, test::small_segment_bytes);
  Survey survey(log.files, source);
  Manifest manifest;
  const state::LiveTable table{model.last(), {{.id = PartitionId{1}, .partition = PartitionId{1}}}};
  EXPECT_GE(survey.newest_segment({manifest, table}).live_bytes(), 2'000U);
  manifest.end = model.last();
  EXPECT_TRUE(survey.newest_segment({manifest, table}).is_dead());
}

TEST(Survey, ReportNamesTheUndecidedEntriesThatItCounts) {
  test::LogOfParts model(1);
  model.add_groups({{.part = 1, .bytes = 2'000}});
  test::UnthreadedLog log;
  ASSERT_TRUE(log.write({test::promise(1), model.record_from(1)}));
  BatchSource source(log.files, test::small_segment_bytes);
  const Manifest manifest;
  const state::LiveTable table{0, {{.id = PartitionId{1}, .partition = PartitionId{1}}}};
  const DiskReport report = Survey(log.files, source).sweep({manifest, table});
  EXPECT_GE(report.partitions.at(PartitionId{1}).live_bytes, 2'000U);
  EXPECT_LT(report.newest_from, model.last());
  EXPECT_EQ(report.newest_to, model.last());
}

}  // namespace bellwether::storage::survey_test
