// What the store keeps of share groups (docs/internals/share-groups.md, QU1 to QU3).
#include <gtest/gtest.h>

#include "protocol/entry_fields.hpp"
#include "protocol/group_configs.hpp"
#include "state/consumer_groups.hpp"
#include "state/share_window.hpp"
#include "state/tables.hpp"

namespace bellwether::share_groups_test {
namespace {

using command::CommitOffsets;
using command::ConfigureGroup;
using state::ShareWindow;
using enum state::ShareRecord::State;

constexpr PartitionId one{1};
constexpr command::GroupFence as_share{.is_share = true};
constexpr FailedOperation other_kind{.why = FailedOperation::Why::other_kind};

TEST(ShareGroups, AGroupKeepsItsKindUntilItIsDeleted) {
  state::ConsumerGroups groups;
  ASSERT_FALSE(groups.run(CommitOffsets{"g", {{one, 1}}, true, as_share}));
  ASSERT_FALSE(groups.run(command::DeleteOffsets{"g", {one}, as_share}));
  EXPECT_EQ(groups.run(CommitOffsets{"g", {{one, 2}}}), other_kind);
  EXPECT_EQ(groups.stage(7, CommitOffsets{"g", {{one, 2}}}), other_kind);
  ASSERT_FALSE(groups.run(command::DeleteGroup{"g"}));
  ASSERT_FALSE(groups.run(CommitOffsets{"g", {{one, 2}}}));
  EXPECT_EQ(groups.run(command::StoreAssignment{"g", {0, 1, true}, 2}), other_kind);
}

TEST(ShareGroups, OnlyTheConfigsThatAUserHasChosenOutliveAGroupOfTake) {
  state::ConsumerGroups groups;
  const auto rows_after = [&groups](const char* name, const std::string& own) {
    EXPECT_FALSE(groups.run(ConfigureGroup{name, own + edits_for_http_group(own)}));
    EXPECT_FALSE(groups.run(CommitOffsets{name, {{one, 1}}, true, as_share}));
    EXPECT_FALSE(groups.run(command::DeleteGroup{name}));
    return groups.size();
  };
  EXPECT_EQ(rows_after("below the level", ""), 1U);
  groups.forget_default_configs();
  EXPECT_EQ(rows_after("defaults", ""), 1U);
  EXPECT_EQ(rows_after("chosen", "share.retry.backoff.ms=100\n"), 2U);
}

TEST(ShareGroups, AResetFencesTheWritesOfTheCoordinator) {
  state::ConsumerGroups groups;
  ASSERT_FALSE(groups.run(command::StoreAssignment{"g", {0, 1, true}, 2}));
  ASSERT_FALSE(groups.run(command::DeleteGroup{"g"}));
  for (int count = 0; count < 3; ++count) {
    ASSERT_FALSE(groups.run(CommitOffsets{"g", {{one, 0}}, true, as_share}));
    EXPECT_TRUE(groups.run(CommitOffsets{"g", {{one, 9}}, false, {2, 1, true}}));
  }
}

TEST(ShareGroups, ConfigsCreateNoGroupAndOutliveOne) {
  state::ConsumerGroups groups;
  groups.run(ConfigureGroup{"g", "a=1\n"});
  EXPECT_EQ(groups.find("g"), nullptr);
  groups.run(CommitOffsets{"g", {{one, 1}}});
  groups.run(command::DeleteGroup{"g"});
  groups.run(CommitOffsets{"h", {{one, 1}}, true, as_share});

  FieldWriter out;
  groups.encode(out);
  const std::string bytes = out.take();
  FieldReader in(std::as_bytes(std::span(bytes)));
  state::ConsumerGroups decoded;
  ASSERT_TRUE(decoded.decode(in) && in.complete());
  EXPECT_TRUE(decoded.find("h")->is_share());
  EXPECT_EQ(decoded.find("g"), nullptr);
  EXPECT_EQ(decoded.configs_of("g"), "a=1\n");
  decoded.run(ConfigureGroup{"g", "a\n"});
  EXPECT_EQ(decoded.size(), 1U);
}

TEST(ShareGroups, ConfigsAreEvictedLikeOffsets) {
  state::ConsumerGroups groups({.readers_max = 2});
  groups.evict_fairly();
  groups.run(ConfigureGroup{"g1", "a=1\n"});
  groups.run(command::StoreAssignment{"g2", {0}, 1});
  groups.run(CommitOffsets{"g3", {{one, 1}}});
  EXPECT_EQ(groups.configs_of("g1"), "a=1\n");
  EXPECT_FALSE(groups.run(CommitOffsets{"g4", {{one, 1}}}));
  EXPECT_EQ(groups.configs_of("g1"), "");
}

TEST(ShareGroups, OnlyAWindowOfOver4000OffsetsHasLongRuns) {
  EXPECT_EQ((ShareWindow{{}, {{{}, 1}, {{done}, 3'999}}}).encode().front(), 1);
  const ShareWindow window{{}, {{{}, 1}, {{done}, 0x010203}, {{unfinished, 1}, 1}, {{done}, 8}}};
  const std::string bytes = '\2' + std::string(25, '\0') + "\xfa\x03\x02\x01\x08\xf7";
  EXPECT_EQ(window.encode(), bytes);
  EXPECT_EQ(ShareWindow::decode(bytes).encode(), bytes);
  EXPECT_EQ(window.weight(), 7U);
  // A run that is cut off counts as unfinished.
  EXPECT_EQ(ShareWindow::decode(bytes.substr(0, 28)).length(), 1U);
}

TEST(ShareGroups, FinishingARecordNeverRaisesTheWeight) {
  std::vector<std::uint64_t> lengths{0, 1, 7, 8, 9};
  for (unsigned bits = 7; bits < 63; ++bits)
    lengths.insert(lengths.end(), {(1ULL << bits) - 1, 1ULL << bits});
  const auto weight = ShareWindow::weight_of_done_run;
  for (const std::uint64_t before : lengths) {
    for (const std::uint64_t after : lengths)
      EXPECT_LE(weight(before + 1 + after), weight(before) + 1 + weight(after));
  }
}

TEST(ShareGroups, AWindowHasTheDocumentedBytes) {
  const ShareWindow window{
      {.skipped = 2}, {{{unfinished, 9}, 1}, {{done}, 9}, {{rejected, 1}, 2}, {{exhausted, 10}, 1}, {{}, 5}}};
  const std::string bytes =
      '\1' + std::string(8, '\0') + '\2' + std::string(15, '\0') + "\x48\xf7\xf0\x51\xe8";
  EXPECT_EQ(window.encode(), bytes);
  EXPECT_EQ(ShareWindow::decode(bytes).encode(), bytes);
  EXPECT_EQ(ShareWindow::decode(bytes).awaiting_letters(), 3U);
}

TEST(ShareGroups, TheLagExcludesDoneRecordsAndCountsAGapOnce) {
  state::OffsetGaps gaps;
  gaps.add(15, 1'000'000);
  const ShareWindow window{{}, {{{}, 3}, {{done}, 1'997}}};
  EXPECT_EQ(window.lag(10, gaps, 0, 1'000'004), 7U);
  EXPECT_EQ(window.lag(10, gaps, 12, 15), 1U);
}

TEST(ShareGroups, ADurationIsReadAsInKafka) {
  EXPECT_EQ(ShareSettings("share.auto.offset.reset=by_duration:P1DT2h3M4.5S\n").start_ago_ms, 93'784'500);
  for (const std::string duration : {"", "P", "PT", "P1DT", "P1M", "PT-1H", "PT1S1H", "PTnanS"})
    EXPECT_FALSE(group_config_edit("share.auto.offset.reset", "by_duration:" + duration)) << duration;
}

}  // namespace
}  // namespace bellwether::share_groups_test
