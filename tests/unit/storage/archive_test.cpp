// The archive keeps a few packed files open for the next read, and none that may have been removed.
#include "storage/archive/archive.hpp"

#include <gtest/gtest.h>

#include "samples.hpp"

namespace bellwether::storage::archive_test {
namespace {

class OpenPackedFiles : public testing::Test {
 protected:
  OpenPackedFiles() { EXPECT_TRUE(archive_->commit({})); }

  // Any file will do, because the archive does not use it.
  Disk* leave_open(const ManifestPtr& listed_in, std::uint64_t file_id) {
    std::unique_ptr<Disk> disk = folder_->open("a.manifest").value();
    Disk* const left = disk.get();
    archive_->leave_open(listed_in, file_id, std::move(disk));
    return left;
  }

  test::MemoryFolder memory_{test::Image()};
  const std::unique_ptr<Folder> folder_ = memory_.folder();
  const std::unique_ptr<Archive> archive_ = Archive::open(*folder_, StorageId{1}).value();
};

TEST_F(OpenPackedFiles, AreTakenByOneReadAtATime) {
  const Disk* const left = leave_open(archive_->manifest(), 7);
  EXPECT_FALSE(archive_->take_open_file(8));
  EXPECT_EQ(archive_->take_open_file(7).get(), left);
  EXPECT_FALSE(archive_->take_open_file(7));
}

TEST_F(OpenPackedFiles, AreTheEightThatWereUsedLast) {
  for (std::uint64_t id = 1; id <= 9; ++id) leave_open(archive_->manifest(), id);
  for (std::uint64_t id = 1; id <= 9; ++id) EXPECT_EQ(archive_->take_open_file(id) != nullptr, id > 1);
}

TEST_F(OpenPackedFiles, AreClosedByACommitAndByAReadThatBeganBeforeIt) {
  const ManifestPtr former = archive_->manifest();
  leave_open(former, 1);
  ASSERT_TRUE(archive_->commit({}));
  leave_open(former, 2);
  EXPECT_FALSE(archive_->take_open_file(1));
  EXPECT_FALSE(archive_->take_open_file(2));
}

}  // namespace
}  // namespace bellwether::storage::archive_test
