#include "replication/command_queue.hpp"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "protocol/command.hpp"

namespace bellwether::replication::command_queue_test {
namespace {

constexpr CallerId caller{7};

// Entry `index` puts the key, by the caller's group of the same number.
EntryPtr put(Index index, const std::string& key) {
  std::string bytes;
  command::write(bytes, command::Transaction{.operations = {command::Put{.key = key, .value = "value"}}});
  const CommandGroup group{
      .caller = caller, .sequence = index, .count = 1, .bytes = static_cast<std::uint32_t>(bytes.size())};
  return make_entry(index, {.round = 1, .priority = 0, .id = NodeId{1}}, 0, Commands{{group}},
                    {Bytes::copy_of(bytes)});
}

constexpr Cost small{.records = 100, .bytes = 1'000};
constexpr Cost nothing{};

class CommandQueueTest : public testing::Test {
 protected:
  CommandQueueTest() {
    for (const auto& [index, key] : {std::pair(Index{1}, "a"), std::pair(Index{2}, "b")})
      queue.add(index, put(index, key));
  }
  std::string keys() {
    std::string all;
    queue.tail_store(small)->keys().visit_present(keys_with_prefix({}), [&](const KeyRecordPtr& record) {
      all += record->key;
      return true;
    });
    return all;
  }
  void decide(Index index, const std::string& key) { queue.on_decided(index, put(index, key), true); }

  CommandQueue queue{state::Store()};
};

TEST_F(CommandQueueTest, UndecidedCommandsRunOnACopyOfTheStore) {
  EXPECT_EQ(keys(), "ab");
  queue.add(3, put(3, "c"));
  EXPECT_EQ(keys(), "abc");
  EXPECT_EQ(queue.store().key_count(), 0u);
}

TEST_F(CommandQueueTest, EntriesAreForgottenWhenTheyHaveRun) {
  EXPECT_EQ(keys(), "ab");
  decide(1, "a");
  ASSERT_TRUE(queue.run_small(small, false));
  EXPECT_EQ(keys(), "ab");
  decide(2, "b");
  ASSERT_TRUE(queue.run_small(small, false));
  EXPECT_EQ(queue.tail_store(small), &queue.store()) << "nothing is copied when nothing waits";
  EXPECT_EQ(queue.bytes(), 0u);
}

TEST_F(CommandQueueTest, ALargeEntryHidesTheTailUntilItHasRun) {
  decide(1, "a");
  ASSERT_FALSE(queue.run_small(nothing, true));
  const auto large = queue.begin_large_run(true);
  large->run();
  EXPECT_EQ(queue.tail_store(small), nullptr);
  EXPECT_EQ(queue.store().key_count(), 0u);
  EXPECT_EQ(queue.end_large_run(*large)->of_groups.size(), 1u);
  EXPECT_EQ(keys(), "ab");
}

TEST_F(CommandQueueTest, ATruncationKeepsWhatIsDecidedAndHasNotRun) {
  decide(1, "a");
  EXPECT_EQ(keys(), "ab");
  queue.drop_undecided();
  EXPECT_EQ(keys(), "a");
  EXPECT_EQ(queue.next(), Index{1});
}

TEST_F(CommandQueueTest, GroupsAreFoundByTheirCallerAndNumber) {
  const auto place = queue.find({.caller = caller, .sequence = 2, .count = 1, .bytes = 0});
  ASSERT_TRUE(place);
  EXPECT_EQ(place->index, 2u);
  EXPECT_EQ(place->group, 0u);
  EXPECT_FALSE(queue.find({.caller = caller, .sequence = 3, .count = 1, .bytes = 0}));
  EXPECT_FALSE(queue.find({.caller = CallerId{8}, .sequence = 2, .count = 1, .bytes = 0}));
}

}  // namespace
}  // namespace bellwether::replication::command_queue_test
