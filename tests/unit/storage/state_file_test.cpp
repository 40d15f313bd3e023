#include "storage/checkpoint/state_file.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "log_of_parts.hpp"
#include "samples.hpp"
#include "state/state_encoding.hpp"
#include "storage/checkpoint/state_files.hpp"

namespace bellwether::storage::state_file_test {
namespace {

using test::MemoryFolder;

constexpr StorageId log_id{77};
constexpr Index last = 5;

class StateFileTest : public testing::Test {
 protected:
  StateFileTest() {
    for (Index index = 1; index <= last; ++index)
      EXPECT_TRUE(state_.replay(test::append(index, {test::batch(index, "message")})));
    EXPECT_TRUE(state_.replay(replication::DecidedRecord{last}));
    encoded_ = state::encode(state_.decided_state());
    EXPECT_TRUE(write_checkpoint(*folder_, log_id, test::checkpoint_of(state_)));
  }
  void flip_byte(std::uint64_t at) {
    const auto disk = folder_->open(checkpoint_name(last));
    ASSERT_TRUE(disk);
    std::vector<std::byte> byte(1);
    ASSERT_TRUE((*disk)->read(at, byte));
    byte[0] ^= std::byte{1};
    const Piece piece(byte);
    ASSERT_TRUE((*disk)->write(at, {&piece, 1}));
  }

  MemoryFolder memory_;
  std::unique_ptr<Folder> folder_ = memory_.folder();
  replication::StableState state_;
  std::string encoded_;
};

// The table of logs is as large as it can be, and so longer than a block of the file.
TEST_F(StateFileTest, TellsWhereEachPartBeginsBehindIt) {
  test::LogOfParts log(10);
  for (int i = 1; i < 1'000; ++i) log.add(SetLog{std::string(245, 'x') + std::to_string(1'000 + i), 10});
  log.add_groups({{.part = 10'000, .count = 7}, {.part = 1, .count = 2}});
  ASSERT_TRUE(write_checkpoint(*folder_, log_id, BaseCheckpoint{log.snapshot(log.last())}));
  const auto file = open_checked(*folder_, log_id, log.last());
  ASSERT_TRUE(file) << file.error().what;
  const state::NextOffsets offsets = file->snapshot()->next_offsets();
  ASSERT_EQ(offsets.size(), 10'000u);
  EXPECT_EQ(offsets.front(), std::pair(PartitionId{1}, Offset{2}));
  EXPECT_EQ(offsets.back(), std::pair(PartitionId{10'000}, Offset{7}));
  EXPECT_EQ(without_state(log.snapshot(log.last()))->next_offsets(), offsets);
}

TEST_F(StateFileTest, GivesTheStateInPieces) {
  auto file = open_checked(*folder_, log_id, last);
  ASSERT_TRUE(file) << file.error().what;
  const auto& snapshot = *file->snapshot();
  EXPECT_EQ(name_of(snapshot), name_of(*test::snapshot_of(state_)));
  EXPECT_EQ(snapshot.next_offset(), state_.next_offset());
  EXPECT_TRUE(snapshot.state.empty());
  std::string read;
  for (std::uint64_t at = 0; at < encoded_.size(); at += 7)
    read += file->read(at, std::min<std::uint64_t>(7, encoded_.size() - at))->text();
  EXPECT_EQ(read, encoded_);
  EXPECT_FALSE(file->read(encoded_.size(), 1));
}

TEST_F(StateFileTest, RefusesEveryFlippedByte) {
  const std::size_t size = memory_.written().at(checkpoint_name(last)).size();
  for (std::uint64_t at = 0; at < size; ++at) {
    ASSERT_NO_FATAL_FAILURE(flip_byte(at));
    EXPECT_FALSE(open_checked(*folder_, log_id, last)) << "byte " << at;
    ASSERT_NO_FATAL_FAILURE(flip_byte(at));
  }
  EXPECT_TRUE(open_checked(*folder_, log_id, last));
}

// A member that was sent a wrong byte would have another state than the others, and nobody would know.
TEST_F(StateFileTest, GivesNoByteThatChangedAfterTheCheck) {
  auto file = open_checked(*folder_, log_id, last);
  ASSERT_TRUE(file);
  ASSERT_NO_FATAL_FAILURE(flip_byte(memory_.written().at(checkpoint_name(last)).size() - 1));
  EXPECT_FALSE(file->read(0, encoded_.size()));
}

TEST_F(StateFileTest, CanBeReadAfterItWasRemovedUntilItIsIdle) {
  StateFiles files(*folder_, log_id);
  ASSERT_TRUE(files.prepare(last).value_or(false));
  ASSERT_TRUE(folder_->remove(checkpoint_name(last)));
  for (int i = 0; i < 3; ++i) {
    files.close_idle();
    ASSERT_TRUE(files.prepare(last).value_or(false));
    EXPECT_EQ(files.read(last, 0, encoded_.size())->text(), encoded_);
  }
  files.close_idle();
  files.close_idle();
  EXPECT_TRUE(files.is_empty());
  EXPECT_EQ(files.prepare(last).error().code, std::errc::no_such_file_or_directory);
}

}  // namespace
}  // namespace bellwether::storage::state_file_test
