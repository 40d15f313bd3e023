// A disk that failed stays failed. Once a node was started again after a failed fdatasync: the system counted the pages as
// clean, reported no error a second time, and the node served and acknowledged messages that were gone after a remount.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <string>
#include <vector>

#include "samples.hpp"
#include "storage/files/posix_disk.hpp"
#include "storage/files/posix_folder.hpp"
#include "storage/page_cache.hpp"
#include "storage/recovery/inspection.hpp"

namespace bellwether::storage::failed_sync_test {
namespace {

using test::append;
using test::batch;
using test::MemoryFolder;
using test::prefix_summaries;
using test::promise;
using test::summary;

const std::vector<replication::Record>& stored() {
  static const std::vector<replication::Record> records{promise(2), append(1, {batch(1, "stored")})};
  return records;
}

// Stores the records above. Then a sync fails, and with it the process ends.
void write_until_a_sync_fails(MemoryFolder& folder) {
  test::Listener listener;
  test::Numbering numbering;
  const auto log = test::open(folder, listener);
  ASSERT_TRUE(log);
  log->store->write(numbering.number(stored()));
  ASSERT_TRUE(listener.wait_for_durable(2));
  folder.fail_next_sync();
  log->store->write(numbering.number({append(2, {batch(2, "never on the disk")})}));
  ASSERT_TRUE(listener.wait_for_failure());
  log->store->close();
}

TEST(FailedSync, AStartReadsWhatTheDiskHasAndNotWhatMemoryShows) {
  MemoryFolder folder;
  write_until_a_sync_fails(folder);
  ASSERT_NE(folder.written(), folder.durable());
  const auto again = test::open(folder);
  ASSERT_TRUE(again);
  EXPECT_EQ(summary(again->state), prefix_summaries(stored()).back());
}

TEST(FailedSync, WhatIsAcknowledgedAfterItOutlivesThePower) {
  MemoryFolder folder;
  write_until_a_sync_fails(folder);
  test::Listener listener;
  test::Numbering numbering;
  const auto again = test::open(folder, listener);
  ASSERT_TRUE(again);
  auto all = stored();
  all.push_back(append(2, {batch(2, "acknowledged after it")}));
  again->store->write(numbering.number({all.back()}));
  ASSERT_TRUE(listener.wait_for_durable(1));
  const auto read = test::read(folder.durable());
  ASSERT_TRUE(read) << read.error().what;
  EXPECT_EQ(summary(read->state), prefix_summaries(all).back());
}

TEST(FailedSync, InspectionShowsWhatTheDiskHas) {
  MemoryFolder folder;
  write_until_a_sync_fails(folder);
  const auto files = folder.folder();
  const Inspection found = inspect_log(*files);
  ASSERT_TRUE(found.reading) << found.problem;
  EXPECT_EQ(found.reading->state.last(), 1u);
}

// What an earlier process wrote may fail after its end: the system tells it to the next one that syncs.
TEST(FailedSync, AStartThatMeetsOneRefusesAndIsNotTakenForADamagedLog) {
  MemoryFolder folder(test::image_of({stored()}));
  folder.fail_next_sync();
  const auto refused = test::open(folder);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, LogError::disk_failed);
  EXPECT_TRUE(is_disk_failure(refused.error().code));
  const auto again = test::open(folder);
  ASSERT_TRUE(again);
  EXPECT_EQ(summary(again->state), prefix_summaries(stored()).back());
}

std::size_t pages_in_memory(const std::filesystem::path& path) {
  const auto file = open_file(path, O_RDWR);
  const auto bytes = std::filesystem::file_size(path);
  void* const mapped = ::mmap(nullptr, bytes, PROT_READ, MAP_SHARED, file->get(), 0);
  std::vector<unsigned char> pages(bytes / static_cast<std::size_t>(::sysconf(_SC_PAGESIZE)));
  EXPECT_EQ(::mincore(mapped, bytes, pages.data()), 0);
  ::munmap(mapped, bytes);
  return static_cast<std::size_t>(
      std::ranges::count_if(pages, [](unsigned char page) { return page % 2 == 1; }));
}

TEST(FailedSync, TheSystemForgetsTheNewestSegmentsAlsoWhatWaitedToBeWritten) {
  const test::TemporaryDirectory directory;
  constexpr long tmpfs = 0x01021994;
  struct statfs status {};
  ASSERT_EQ(::statfs(directory.path().c_str(), &status), 0);
  if (status.f_type == tmpfs) GTEST_SKIP() << "files in memory have no disk to be read from";
  const std::vector<std::byte> bytes(1024 * 1024, std::byte{7});
  const Piece piece(bytes);
  for (const std::uint64_t number : {1, 2, 3}) {
    const auto disk = PosixDisk::create(directory.path() / segment_name(number));
    ASSERT_TRUE((*disk)->write(0, {&piece, 1}));
  }
  PosixFolder folder(directory.path());
  ASSERT_TRUE(forget_newest_segments(folder));
  EXPECT_GT(pages_in_memory(directory.path() / segment_name(1)), 0u);
  EXPECT_EQ(pages_in_memory(directory.path() / segment_name(2)), 0u);
  EXPECT_EQ(pages_in_memory(directory.path() / segment_name(3)), 0u);
}

}  // namespace
}  // namespace bellwether::storage::failed_sync_test
