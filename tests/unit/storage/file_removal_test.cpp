#include "storage/files/file_removal.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <string>
#include <thread>

#include "protocol/limits.hpp"
#include "samples.hpp"
#include "storage/files/posix_disk.hpp"

namespace bellwether::storage::file_removal_test {

class FileRemoval : public testing::Test {
 protected:
  void SetUp() override {
    if (std::filesystem::space(directory.path()).available < 1024 * limits::mib)
      GTEST_SKIP() << "a nearly full disk frees files at once";
  }

  // The file is sparse, so it takes no space.
  std::filesystem::path make_file(const std::string& name, std::uint64_t bytes) const {
    std::filesystem::path path = directory.path() / name;
    EXPECT_TRUE(PosixDisk::create(path));
    std::filesystem::resize_file(path, bytes);
    return path;
  }

  int open_files() const {
    int count = 0;
    std::error_code ignored;
    for (const auto& descriptor : std::filesystem::directory_iterator("/proc/self/fd")) {
      if (std::filesystem::read_symlink(descriptor, ignored).parent_path() == directory.path()) ++count;
    }
    return count;
  }

  test::TemporaryDirectory directory;
};

TEST_F(FileRemoval, AFileIsSharedWhileItIsOpenOrHasAnotherName) {
  const auto path = make_file("file", limits::mib);
  auto reader = PosixDisk::open_to_read(path).value();
  EXPECT_FALSE(is_unshared_file(path));
  reader.reset();
  EXPECT_TRUE(is_unshared_file(path));
  std::filesystem::create_symlink(path, directory.path() / "symbolic");
  EXPECT_FALSE(is_unshared_file(directory.path() / "symbolic"));
  std::filesystem::create_hard_link(path, directory.path() / "hard");
  EXPECT_FALSE(is_unshared_file(path));
}

TEST_F(FileRemoval, AFileStaysWholeForAReaderAndUnderAnotherName) {
  FileRemover remover;
  const auto reader = PosixDisk::open_to_read(make_file("read", limits::mib));
  ASSERT_TRUE(reader && remover.remove(directory.path() / "read"));

  const auto link = directory.path() / "link";
  std::filesystem::create_hard_link(make_file("linked", limits::mib), link);
  ASSERT_TRUE(remover.remove(directory.path() / "linked"));
  EXPECT_EQ(remover.pending_bytes(), 0U);
  EXPECT_EQ(std::filesystem::file_size(link), limits::mib);
  std::byte last{};
  EXPECT_EQ((*reader)->read(limits::mib - 1, {&last, 1}).value_or(0), 1U);
  EXPECT_FALSE(remover.remove(directory.path() / "linked"));
}

TEST_F(FileRemoval, MoreFilesThanTheQueueHoldsAreAllFreed) {
  FileRemover remover;
  for (int count = 0; count < 50; ++count) ASSERT_TRUE(remover.remove(make_file("file", 600'000)));
  for (int left = 6'000; left > 0 && open_files() > 0; --left)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));  // No event reports a close.
  EXPECT_EQ(open_files(), 0);
  EXPECT_EQ(remover.pending_bytes(), 0U);
}

TEST_F(FileRemoval, TheNameGoesAtOnceAndTheSpaceWithTheRemoverAtTheLatest) {
  {
    FileRemover remover;
    ASSERT_TRUE(remover.remove(make_file("file", std::uint64_t{65'536} * limits::mib)));
    EXPECT_TRUE(std::filesystem::is_empty(directory.path()));
    EXPECT_GT(remover.pending_bytes(), 0U);
    EXPECT_EQ(open_files(), 1);
  }
  EXPECT_EQ(open_files(), 0);
}

}  // namespace bellwether::storage::file_removal_test
