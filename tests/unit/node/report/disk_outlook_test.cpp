#include "node/report/disk_outlook.hpp"

#include <gtest/gtest.h>

namespace bellwether::node::disk_outlook_test {
namespace {

DiskOutlook in_mib(std::uint64_t disk, std::uint64_t foreign, std::uint64_t used, std::uint64_t dead) {
  const std::uint64_t capacity = (disk - foreign) << 20;
  return outlook_of(
      {used << 20, capacity, capacity - (used << 20), storage::space_to_keep(capacity, 64 << 20, 0)},
      dead << 20, disk << 20);
}

TEST(DiskOutlook, DeadDataCountsAsFree) {
  EXPECT_TRUE(in_mib(2'000, 0, 1'300, 0).is_filling);
  EXPECT_FALSE(in_mib(2'000, 0, 1'300, 1'200).is_filling);
}

TEST(DiskOutlook, OtherFilesCanFillTheDiskOfAnEmptyNode) {
  EXPECT_TRUE(in_mib(20'000, 19'000, 1, 0).is_filling);
  EXPECT_EQ(in_mib(20'000, 19'000, 1, 0).foreign_bytes >> 20, 19'000U);
  EXPECT_FALSE(in_mib(20'000, 15'000, 1, 0).is_filling);
  EXPECT_FALSE(in_mib(1'000'000, 950'000, 1, 0).is_filling);
}

}  // namespace
}  // namespace bellwether::node::disk_outlook_test
