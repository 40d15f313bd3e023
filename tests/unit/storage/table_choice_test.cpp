#include "storage/cleaner/table_choice.hpp"

#include <gtest/gtest.h>

namespace bellwether::storage::table_choice_test {
namespace {

state::LiveRange plain(std::uint32_t id, Offset first) { return {PartitionId{id}, PartitionId{id}, first}; }

state::LiveRange compacted(std::uint32_t id, std::uint32_t partition, Offset first) {
  return {PartitionId{id}, PartitionId{partition}, first, true};
}

// Partition 1 is trimmed, 2 is trimmed and gets a new copy, 3 becomes compacted, and 4 is deleted.
const state::LiveTable older{
    10, {plain(1, 0), compacted(2, 2, 50), plain(3, 0), compacted(4, 4, 0), compacted(5, 2, 0)}};
const state::LiveTable newer{
    20, {plain(1, 70), compacted(2, 2, 90), compacted(3, 3, 30), compacted(6, 2, 7), compacted(7, 3, 0)}};

TEST(TableChoice, AMemberThatIsBehindKeepsWhatWasCompactedButNotWhatWasDeleted) {
  const auto table = table_to_clean_by(older, newer, false);
  EXPECT_EQ(table.index, newer.index);
  EXPECT_EQ(table.ranges, (std::vector{plain(1, 70), compacted(2, 2, 50), compacted(3, 3, 0),
                                       compacted(5, 2, 7), compacted(6, 2, 7), compacted(7, 3, 0)}));
}

TEST(TableChoice, OldCopiesGoIfSpaceIsShortOrTheMemberHasCaughtUp) {
  EXPECT_EQ(table_to_clean_by(older, newer, true).ranges, newer.ranges);
  EXPECT_EQ(table_to_clean_by(newer, newer, false).ranges, newer.ranges);
  EXPECT_EQ(table_to_clean_by(newer, older, true).ranges, newer.ranges);
}

}  // namespace
}  // namespace bellwether::storage::table_choice_test
