#include "storage/cleaner/cleaning_rules.hpp"

#include <gtest/gtest.h>

#include "storage/cleaner/packing_plan.hpp"

namespace bellwether::storage::cleaning_rules_test {

constexpr std::uint64_t whole = 1200;

// Each extent has ten entries, and is a second younger than the one before it.
std::vector<Extent> extents(const std::vector<std::uint64_t>& dead, std::uint64_t bytes = whole) {
  std::vector<Extent> all;
  for (std::uint64_t id = 1; const std::uint64_t dead_bytes : dead) {
    all.push_back({id, 10 * (id - 1), 10 * id, bytes, 1000 * id, 1000 * id, true, dead_bytes});
    ++id;
  }
  return all;
}

std::size_t packed(const std::vector<std::uint64_t>& dead, std::uint64_t replay_bytes = 0,
                   bool is_low_on_space = false, Index cut = 0) {
  const DiskLayout layout{.files = {}, .segments = extents(dead)};
  return CleaningRules(layout, {.replay_bytes = replay_bytes}, whole, is_low_on_space)
      .segments_to_pack(cut)
      .size();
}

using Ids = std::vector<std::uint64_t>;

Ids rewritten(std::vector<Extent> files, const Retention& retention = {}, bool is_low_on_space = false) {
  const DiskLayout layout{.files = std::move(files), .segments = {}};
  Ids ids;
  for (const Extent& file : CleaningRules(layout, retention, whole, is_low_on_space).files_to_rewrite())
    ids.push_back(file.id);
  return ids;
}

std::size_t cut(std::vector<Extent> files, const Retention& retention, std::uint64_t now_ms = 0) {
  const DiskLayout layout{.files = std::move(files), .segments = {}};
  return CleaningRules(layout, retention, whole, false).choose_cut(now_ms).count;
}

TEST(CleaningRules, TheDeadBytesPayForCopyingTheLiveSegmentsBeforeThem) {
  EXPECT_EQ(packed({399, 399}), 0u);
  EXPECT_EQ(packed({0, 0, whole, 0}), 3u);
  EXPECT_EQ(packed({0, 0, 0, whole}), 0u);
  EXPECT_EQ(packed({whole, whole, 0, 400}), 2u);
}

// With many partitions, each segment was packed as soon as a third of it had expired.
TEST(CleaningRules, ASegmentWaitsUntilRetentionHasPassedThroughIt) {
  DiskLayout layout{.files = {}, .segments = extents({1000, 900, 700, 0})};
  layout.segments[1].expiring_bytes = layout.segments[2].expiring_bytes = 100;
  EXPECT_EQ(CleaningRules(layout, {.replay_bytes = 0}, whole, false).segments_to_pack(0).size(), 1u);
  EXPECT_EQ(CleaningRules(layout, {}, whole, true).segments_to_pack(0).size(), 3u);
  EXPECT_EQ(rewritten(layout.segments), Ids{1});
}

TEST(CleaningRules, LiveSegmentsBetweenDeadOnesDoNotStopTheCleaner) {
  EXPECT_EQ(packed({1000, 0, 1000, 0, 1000, 0}), 5u);
}

TEST(CleaningRules, TheNewestSegmentsStayUnlessSpaceIsShortOrTheFlagsCutThem) {
  EXPECT_EQ(packed({whole, whole, whole}, whole + 1), 1u);
  EXPECT_EQ(packed({0, 0, 150, 149}, 10 * whole, true), 3u);
  EXPECT_EQ(packed({0, 0, 0}, 10 * whole, false, 25), 2u);
}

TEST(CleaningRules, AFewSegmentsWaitUntilTheirFileNeedsNoMerge) {
  const auto is_too_little = [](const std::vector<std::uint64_t>& dead) {
    const DiskLayout layout{.files = {}, .segments = extents(dead)};
    return CleaningRules(layout, {}, whole, false).would_pack_too_little(layout.segments);
  };
  EXPECT_TRUE(is_too_little({1100, 1100, 1100}));
  EXPECT_FALSE(is_too_little({1100, 1100, 1100, 1100}));
  EXPECT_TRUE(is_too_little(Ids(7, whole - 1)));
  EXPECT_FALSE(is_too_little(Ids(8, whole - 1)));
  EXPECT_FALSE(is_too_little({whole}));
}

TEST(CleaningRules, NeighboursThatAreAThirdDeadBecomeOneFileOfAtMostASegment) {
  EXPECT_EQ(rewritten(extents({399, 600, 600, 600})), (Ids{2, 3}));
  EXPECT_EQ(rewritten(extents({149, 150}), {}, true), Ids{2});
}

TEST(CleaningRules, SmallFilesAreMergedRarelyAndNotAcrossMuchOfTheRetainedAge) {
  EXPECT_EQ(rewritten(extents({0, 0}, 100)), Ids{});
  EXPECT_EQ(rewritten(extents({0, 0, 0}, 100)), (Ids{1, 2, 3}));
  EXPECT_EQ(rewritten(extents(Ids(33, 0), 1)).size(), 33u);
  EXPECT_EQ(rewritten(extents({0, 0, 0}, 100), {.age_ms = 8000}), Ids{});
}

TEST(CleaningRules, NeitherDeadNorCompactedBytesPushLiveMessagesOut) {
  const Retention two{.bytes = 2 * whole};
  EXPECT_EQ(cut(extents({0, 0, 0, 0}), two), 2u);
  EXPECT_EQ(cut(extents({0, whole, whole, 0}), two), 0u);
  auto files = extents({0, 0, 0, 0});
  files[3].exempt_bytes = whole;
  EXPECT_EQ(cut(files, two), 1u);
  EXPECT_EQ(cut(files, {.age_ms = 1000}, 3500), 2u);
}

// Deleting one of ten equally busy topics once freed nothing.
TEST(CleaningRules, OnAFullDiskFewDeadBytesAreWorthARewrite) {
  DiskLayout layout{.files = extents({0, 60, 100, 0}),
                    .segments = {},
                    .space = DiskSpace{4 * whole, 20 * whole, 16 * whole, 5 * whole}};
  EXPECT_TRUE(CleaningRules(layout, {}, whole, true).files_to_rewrite().empty());
  layout.space->capacity_bytes = 9 * whole;
  const auto files = CleaningRules(layout, {}, whole, true).files_to_rewrite();
  ASSERT_EQ(files.size(), 1u);
  EXPECT_EQ(files.front().id, 3u);
}

// On the way to a distant checkpoint, the copies once filled the disk before any segment could go.
TEST(PackingPlan, WithLittleSpaceTheBaseFollowsEachSegment) {
  DiskLayout layout{.files = {},
                    .segments = extents({0, 0, 0}),
                    .space = DiskSpace{5 * whole, 10 * whole, 5 * whole, 5 * whole}};
  PackingTerms terms{.checkpoints = {20}, .checkpoint_bytes = whole, .position_after = [](Index index) {
                       return index * whole / 10;
                     }};
  const auto plan = [&] { return plan_packing(CleaningRules(layout, {}, whole, true), terms); };
  EXPECT_EQ(plan().to, 20u);
  layout.space->free_bytes = 3 * whole / 2;
  EXPECT_EQ(plan().to, 10u);
  layout.segments.erase(layout.segments.begin());
  layout.space->free_bytes = whole / 2;
  terms.archive_end = 10;
  terms.ends_before_checkpoint = true;
  EXPECT_EQ(plan().to, 0u);
  EXPECT_EQ(plan().missing_checkpoint, 10u);
}

TEST(PackingPlan, WithoutANextSegmentTheNewestOneIsNotPacked) {
  DiskLayout layout{
      .files = {}, .segments = extents({whole}), .space = DiskSpace{2 * whole, 3 * whole, whole, 0}};
  PackingTerms terms{.checkpoints = {16}, .position_after = [](Index index) { return index * whole / 10; }};
  const auto plan = [&] { return plan_packing(CleaningRules(layout, {}, whole, true), terms); };
  EXPECT_EQ(plan().to, 16U);
  terms.lacks_next_segment = true;
  EXPECT_EQ(plan().to, 10U);
  layout.segments.clear();
  terms.archive_end = 10;
  terms.ends_before_checkpoint = true;
  EXPECT_EQ(plan().missing_checkpoint, 10U);
  terms.checkpoint_bytes = whole / 2;
  EXPECT_EQ(plan().to, 16U);
}

TEST(PackingPlan, TheBaseDoesNotReachIntoASegmentThatIsAboutToExpire) {
  DiskLayout layout{.files = {}, .segments = extents({whole, whole, 0})};
  PackingTerms terms{.checkpoints = {11, 21},
                     .position_after = [](Index index) { return index * whole / 10; }};
  const auto plan = [&](bool is_low_on_space) {
    return plan_packing(CleaningRules(layout, {.replay_bytes = 0}, whole, is_low_on_space), terms);
  };
  EXPECT_EQ(plan(false).to, 21U);
  layout.segments.back().expiring_bytes = whole;
  EXPECT_EQ(plan(false).to, 11U);
  EXPECT_EQ(plan(true).to, 21U);
  terms.checkpoints = {21};
  EXPECT_EQ(plan(false).to, 0U);
  EXPECT_FALSE(plan(false).missing_checkpoint);
  layout.segments.back().latest_ms += 3'600'000;
  EXPECT_EQ(plan(false).to, 21U);
}

TEST(CleaningRules, LiveSegmentsArePackedAsTheDiskFills) {
  const auto packed_with_free = [](std::uint64_t segments) {
    const DiskLayout layout{
        .files = {},
        .segments = extents({0, 0, 0, 0, 0, 0}),
        .space = DiskSpace{6 * whole, (11 + segments) * whole, (5 + segments) * whole, 5 * whole}};
    return CleaningRules(layout, {}, whole, false).segments_to_pack(0).size();
  };
  EXPECT_EQ(packed_with_free(2), 0u);
  EXPECT_EQ(packed_with_free(1), 3u);
  EXPECT_EQ(packed_with_free(0), 6u);
}

}  // namespace bellwether::storage::cleaning_rules_test
