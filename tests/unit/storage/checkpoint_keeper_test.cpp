#include "storage/checkpoint/checkpoint_keeper.hpp"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "samples.hpp"
#include "storage/log_store.hpp"

namespace bellwether::storage::checkpoint_keeper_test {
namespace {

using test::append;
using test::batch;

struct Queue : Background {
  void add(Job job) override { jobs.push_back(std::move(job)); }
  void add_after(std::chrono::milliseconds /*delay*/, Job job) override { jobs.push_back(std::move(job)); }
  void work() {
    for (const Job& job : std::exchange(jobs, {})) job();
  }

  std::vector<Job> jobs;
};

class CheckpointKeeperTest : public testing::Test {
 protected:
  void grow_to(Index last) {
    while (state.last() < last) {
      const Index index = state.last() + 1;
      ASSERT_TRUE(state.replay(append(index, {batch(index, "message")})));
    }
    ASSERT_TRUE(state.replay(replication::DecidedRecord{last}));
  }

  void write_checkpoint_at(Index last) {
    grow_to(last);
    keeper.hand_over(test::checkpoint_of(state), 0, {});
    background.work();
  }

  test::MemoryFolder memory;
  std::unique_ptr<Folder> folder = memory.folder();
  Queue background;
  LogMap map;
  int failures = 0;
  CheckpointKeeper keeper{
      *folder, StorageId{}, background, map, false, {}, [this](const Error&) { ++failures; }};
  replication::StableState state;
};

TEST_F(CheckpointKeeperTest, ANewOneIsDueWhenTheNewestOneIsDeleted) {
  write_checkpoint_at(20);
  write_checkpoint_at(30);
  EXPECT_TRUE(keeper.find_lost().empty());
  ASSERT_TRUE(folder->remove(checkpoint_name(30)));
  EXPECT_EQ(keeper.find_lost(), std::vector<Index>{30});
  EXPECT_EQ(keeper.due(), 30U);
  write_checkpoint_at(31);
  EXPECT_TRUE(keeper.find_lost().empty());
  EXPECT_EQ(keeper.due(), LogStore::no_checkpoint_due);
}

// The disk was full when the checkpoint of a new base was to be written anew. When the next base came, the checkpoint of
// the one that the log still went by was removed. A crash before the next base was durable then moved the base forward.
TEST_F(CheckpointKeeperTest, TheBaseKeepsItsCheckpointUntilTheNextOneIsDurable) {
  ASSERT_NO_FATAL_FAILURE(grow_to(10));
  ASSERT_TRUE(keeper.make_base(test::snapshot_of(state)));
  memory.set_capacity(0);
  keeper.on_base_durable(10);
  background.work();
  ASSERT_EQ(failures, 1);
  memory.set_capacity({});

  write_checkpoint_at(20);
  write_checkpoint_at(30);
  ASSERT_NO_FATAL_FAILURE(grow_to(40));
  ASSERT_TRUE(keeper.make_base(test::snapshot_of(state)));
  write_checkpoint_at(50);
  EXPECT_EQ(keeper.all(), (std::vector<Index>{10, 30, 40, 50}));
}

// Between the look at it and the record that names it others may be written, which would leave no need for it.
TEST_F(CheckpointKeeperTest, OneThatIsHeldForABaseStays) {
  write_checkpoint_at(10);
  EXPECT_TRUE(keeper.hold(10));
  EXPECT_FALSE(keeper.hold(11));
  for (const Index index : {20, 30, 40}) write_checkpoint_at(index);
  EXPECT_EQ(keeper.all(), (std::vector<Index>{10, 30, 40}));
  keeper.on_base_durable(10);
  background.work();
  for (const Index index : {50, 60}) write_checkpoint_at(index);
  EXPECT_EQ(keeper.all(), (std::vector<Index>{10, 50, 60}));
  keeper.on_base_durable(50);
  background.work();
  EXPECT_EQ(keeper.all(), (std::vector<Index>{50, 60}));
}

// Members that need the base could not be helped as long as the node runs.
TEST_F(CheckpointKeeperTest, ABaseThatCannotBeReadIsReplacedSoon) {
  write_checkpoint_at(10);
  keeper.on_base_durable(10);
  background.work();
  EXPECT_EQ(keeper.due(), LogStore::no_checkpoint_due);
  keeper.on_broken(9);
  EXPECT_FALSE(keeper.is_base_broken());
  keeper.on_broken(10);
  EXPECT_TRUE(keeper.is_base_broken());
  EXPECT_EQ(keeper.due(), 10u);
  write_checkpoint_at(20);
  keeper.on_base_durable(20);
  EXPECT_FALSE(keeper.is_base_broken());
}

// The next one found no room, or could not be read either, and nobody asked for another one until a segment was full.
TEST_F(CheckpointKeeperTest, ABaseThatCannotBeReadAsksForANewOneUntilThereIsOne) {
  write_checkpoint_at(10);
  keeper.on_base_durable(10);
  background.work();
  keeper.on_broken(10);
  memory.set_capacity(0);
  write_checkpoint_at(20);
  ASSERT_EQ(failures, 1);
  memory.set_capacity({});
  keeper.on_broken(10);
  EXPECT_EQ(keeper.due(), LogStore::no_checkpoint_due) << "not at once";
  background.work();
  keeper.on_broken(10);
  EXPECT_LE(keeper.due(), 20u);

  write_checkpoint_at(30);
  keeper.on_broken(10);
  EXPECT_EQ(keeper.due(), LogStore::no_checkpoint_due) << "there is one";
  keeper.forget(30);
  keeper.on_broken(10);
  EXPECT_LE(keeper.due(), 30u);

  grow_to(40);
  keeper.hand_over(test::checkpoint_of(state), 0, {});
  keeper.on_broken(10);
  EXPECT_EQ(keeper.due(), LogStore::no_checkpoint_due) << "one is being written";
  background.work();
  EXPECT_EQ(keeper.all(), (std::vector<Index>{10, 40}));
}

// In a quiet cluster there is no later entry to write one of.
TEST_F(CheckpointKeeperTest, ABaseThatCannotBeReadIsWrittenAnewIfNothingIsDecidedBehindIt) {
  write_checkpoint_at(10);
  keeper.on_base_durable(10);
  background.work();
  keeper.on_broken(10);
  ASSERT_LE(keeper.due(), 10u);
  write_checkpoint_at(10);
  EXPECT_FALSE(keeper.is_base_broken());
  EXPECT_EQ(keeper.due(), LogStore::no_checkpoint_due);
}

// Checkpoints of a large state would otherwise be most of what is written.
TEST_F(CheckpointKeeperTest, ALargeOneIsNotDueWithEachSegment) {
  constexpr std::uint64_t segment_bytes = 2'000;
  map.begin({}, Opening(), {});
  (void)map.open_segment({.number = 1, .start = 0, .bytes = segment_bytes});
  grow_to(10);
  EncodedCheckpoint large = test::checkpoint_of(state);
  const std::size_t rest = 3'100 - encode_checkpoint(StorageId{}, large).size();
  large.more = [left = std::size_t{rest}]() mutable { return std::string(std::exchange(left, 0), 'x'); };
  keeper.hand_over(std::move(large), 0, {});
  background.work();
  EXPECT_EQ(keeper.newest_bytes(), 3'100u);
  std::vector<std::uint64_t> due_after;  // segments
  for (std::uint64_t number = 1; number <= 5; ++number) {
    SegmentPlace full;
    full.header = {.number = number, .start = (number - 1) * segment_bytes, .bytes = segment_bytes};
    full.live_end = 100 * number + 1;
    keeper.on_segment_full(full);
    if (keeper.due() == 100 * number) due_after.push_back(number);
  }
  EXPECT_EQ(due_after, (std::vector<std::uint64_t>{4, 5})) << "6,200 bytes are more than three segments";
}

}  // namespace
}  // namespace bellwether::storage::checkpoint_keeper_test
