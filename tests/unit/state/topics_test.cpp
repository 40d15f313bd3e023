// The table of logs and the numbers of Kafka's producers, as entries change them.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "protocol/limits.hpp"
#include "state/state_encoding.hpp"

namespace bellwether::state::topics_test {
namespace {

using Verdict = BatchNumbers::Judged::Verdict;

class TopicsTest : public testing::Test {
 protected:
  TopicsTest() {
    follow(InitCluster{.cluster = "owls", .token = "first", .address = "a:1", .priority = 0});
    follow(RaiseLevel{logs_level});
    follow(SetLog{"orders", 2, 0});
  }

  bool follow(EntryContent content, std::vector<Bytes> messages = {}) {
    const Index index = state.applied() + 1;
    return state.follow(index,
                        *make_entry(index, {1, 0, NodeId{1}}, 0, std::move(content), std::move(messages)));
  }
  bool append(Group group) {
    group.bytes = 4 * group.count;
    return follow(Batch{{group}}, {Bytes::copy_of(std::string(group.bytes, '\0'))});
  }
  bool append_batch(BatchNumber number, std::uint32_t count = 1) {
    return append({.count = count, .is_record_batch = true, .number = number});
  }
  Verdict verdict(BatchNumber number, std::uint32_t count = 1) const {
    return state.batch_numbers().judge(number, messages_part, count).verdict;
  }
  const Topic& orders() const { return *state.logs().find("orders"); }
  const Partition& partition(std::size_t number) const {
    return *state.logs().find(orders().partitions.at(number));
  }

  State state{ProducerLimits{.pairs_max = 3}};
};

TEST_F(TopicsTest, EachPartCountsItsOwnOffsets) {
  ASSERT_TRUE(append({.count = 3}));
  ASSERT_TRUE(append({.count = 2, .part = orders().partitions[1]}));
  ASSERT_TRUE(append({.count = 5, .part = orders().partitions[1], .offset = 2}));
  EXPECT_EQ(state.next_offset(), 3u);
  EXPECT_EQ(partition(0).next, 0u);
  EXPECT_EQ(partition(1).next, 7u);
}

TEST_F(TopicsTest, AGroupThatIsNotAtTheEndOfAPartIsOfAnotherHistory) {
  EXPECT_FALSE(append({.count = 1, .part = orders().partitions[0], .offset = 1}));
  EXPECT_FALSE(append({.count = 1, .part = PartitionId{9}}));
}

TEST_F(TopicsTest, ALogThatIsMadeAnewHasOtherIdsAndBeginsAtZero) {
  const Topic former = orders();
  ASSERT_TRUE(append({.count = 2, .part = former.partitions[0]}));
  ASSERT_TRUE(follow(RemoveLog{former.id}));
  ASSERT_TRUE(follow(SetLog{"orders", 1, 0}));
  EXPECT_NE(orders().id, former.id);
  EXPECT_EQ(state.logs().find(former.partitions[0]), nullptr);
  EXPECT_EQ(partition(0).next, 0u);
}

TEST_F(TopicsTest, NoEntryTakesPartsAwayOrChangesMessages) {
  EXPECT_FALSE(follow(SetLog{"orders", 1, 0}));
  EXPECT_FALSE(follow(SetLog{"messages", 2, 0}));
  EXPECT_FALSE(follow(RemoveLog{messages_log}));
  EXPECT_FALSE(follow(SetLog{"wide", limits::log_parts_max + 1, 0}));
}

TEST_F(TopicsTest, AFirstOffsetNeverGoesBackNorBeyondTheEnd) {
  ASSERT_TRUE(append({.count = 5, .part = orders().partitions[0]}));
  ASSERT_TRUE(follow(TrimLog{orders().id, {3, 9}}));
  ASSERT_TRUE(follow(TrimLog{orders().id, {1}}));
  EXPECT_EQ(partition(0).first, 3u);
  EXPECT_EQ(partition(1).first, 0u);
}

TEST_F(TopicsTest, AForcedRecoveryMovesNamedPartsAndTheEpochOn) {
  ASSERT_TRUE(follow(Noop{}));
  ASSERT_TRUE(append({.count = 3}));
  ASSERT_TRUE(follow(ResetCluster{"crows", "owls", 1, NodeId{1}, "first", "a:1", 0}));
  EXPECT_EQ(state.next_offset(), 3u);
  EXPECT_EQ(partition(1).next, 1'000'000u);
  EXPECT_EQ(state.leaderships(), 1'001u);
}

TEST_F(TopicsTest, OnlyTopicsThatAreCreatedAtLevel4HaveTheOriginOfTheirCluster) {
  EXPECT_FALSE(follow(SetLog{"orders", 2, 0, "a=b\n"}));
  ASSERT_TRUE(follow(RaiseLevel{configs_level}));
  ASSERT_TRUE(follow(SetLog{"orders", 2, 0, "a=b\n"}));
  ASSERT_TRUE(follow(SetLog{"of-owls"}));
  ASSERT_TRUE(follow(ResetCluster{"crows", "owls", 1, NodeId{1}, "first", "a:1", 0}));
  ASSERT_TRUE(follow(SetLog{"of-crows"}));
  EXPECT_EQ(orders().origin, 0u);
  EXPECT_NE(state.logs().find("of-owls")->origin, state.logs().find("of-crows")->origin);
}

TEST_F(TopicsTest, ARecoveryRaisesTheLevelAndTheStateKeepsWhatThatAdds) {
  ASSERT_TRUE(append({.count = 3, .part = orders().partitions[0]}));
  ASSERT_TRUE(follow(ResetCluster{"crows", "owls", 1, NodeId{1}, "first", "a:1", 0, configs_level}));
  ASSERT_TRUE(follow(SetLog{"bills", 1, 0, "a=b\n"}));
  const Bytes encoded = Bytes::of(encode(state));
  EXPECT_EQ(level_in(encoded.span()), configs_level);
  const State decoded = decode_state(encoded.span()).value();
  EXPECT_EQ(decoded.recovered_at(), 5u);
  EXPECT_EQ(decoded.logs().find("bills")->configs, "a=b\n");
  EXPECT_EQ(decoded.logs().find("bills")->origin, state.logs().find("bills")->origin);
  EXPECT_EQ(decoded.logs().find(orders().partitions[0])->gaps.count(0, partition(0).next), 3u);
}

// Each bit of `skipped` says whether that offset is in a gap.
TEST(OffsetGaps, AgreeWithAListOfOffsetsForEveryPattern) {
  constexpr Offset next = 8;
  for (unsigned skipped = 0; skipped < 1u << next; ++skipped) {
    OffsetGaps gaps;
    std::vector<Offset> used;
    for (Offset at = 0; at < next; ++at) (skipped >> at & 1) != 0 ? gaps.add(at, at + 1) : used.push_back(at);
    for (Offset at = 0; at <= next; ++at) {
      const auto before = static_cast<std::size_t>(std::ranges::lower_bound(used, at) - used.begin());
      ASSERT_EQ(gaps.count(0, at), before);
      ASSERT_EQ(gaps.count(at, next), used.size() - before);
      ASSERT_EQ(gaps.lowest(at), before == 0 ? 0 : used[before - 1] + 1);
      ASSERT_EQ(gaps.highest(at), before == used.size() ? next : used[before]);
      for (std::size_t count = 1; count <= next; ++count)
        ASSERT_EQ(gaps.go_back(at, count), count > before ? 0 : used[before - count]);
    }
  }
}

TEST_F(TopicsTest, BatchesAreJudgedByTheirNumbers) {
  for (std::uint32_t first = 10; first < 24; first += 2) ASSERT_TRUE(append_batch({7, first, 1}, 2));
  EXPECT_EQ(verdict({7, 24, 1}), Verdict::next);
  EXPECT_EQ(verdict({7, 25, 1}), Verdict::gap);
  EXPECT_EQ(verdict({7, 14, 1}, 2), Verdict::remembered);
  EXPECT_EQ(verdict({7, 10, 1}, 2), Verdict::stored);
  EXPECT_EQ(verdict({7, 8, 1}, 2), Verdict::gap);
  EXPECT_EQ(verdict({7, 22, 1}, 3), Verdict::gap);
  EXPECT_EQ(verdict({7, 24, 0}), Verdict::stale_epoch);
  EXPECT_EQ(verdict({7, 0, 2}), Verdict::next);
  EXPECT_EQ(verdict({7, 24, 2}), Verdict::gap);
}

TEST_F(TopicsTest, NumbersBeginAgainWithZero) {
  ASSERT_TRUE(append_batch({7, batch_numbers_end - 2, 0}, 3));
  EXPECT_EQ(verdict({7, 1, 0}), Verdict::next);
  EXPECT_EQ(verdict({7, batch_numbers_end - 2, 0}, 3), Verdict::remembered);
}

TEST_F(TopicsTest, ThePairThatWasQuietForLongestIsForgotten) {
  for (const std::uint64_t producer : {1u, 2u, 3u}) ASSERT_TRUE(append_batch({producer, 0, 0}));
  ASSERT_TRUE(append_batch({1, 1, 0}));
  ASSERT_TRUE(append_batch({4, 0, 0}));
  EXPECT_EQ(verdict({1, 0, 0}), Verdict::remembered);
  EXPECT_EQ(verdict({2, 0, 0}), Verdict::next);
  EXPECT_EQ(verdict({3, 0, 0}), Verdict::remembered);
}

TEST(PartitionTableTest, FindsPartitionsThatCameInAnyOrderUntilTheirTopicIsRemoved) {
  PartitionTable table;
  for (const std::uint32_t id : {3U, 4U, 9U})
    ASSERT_TRUE(table.add({.topic_id = TopicId{1}, .id = PartitionId{id}}));
  for (const std::uint32_t id : {2U, 5U, 7U})
    ASSERT_TRUE(table.add({.topic_id = TopicId{2}, .id = PartitionId{id}}));
  EXPECT_FALSE(table.add({.topic_id = TopicId{3}, .id = PartitionId{4}}));
  const auto ids = [&table] {
    std::string found;
    for (std::uint32_t id = 0; id < 12; ++id) {
      if (const Partition* partition = table.find(PartitionId{id}))
        found += std::to_string(number(partition->id));
    }
    return found;
  };
  EXPECT_EQ(ids(), "234579");
  table.remove({PartitionId{3}, PartitionId{4}, PartitionId{9}});
  EXPECT_EQ(ids(), "257");
  EXPECT_EQ(table.size(), 3U);
}

TEST(BatchNumbersTest, AnEndLeavesTheForgettingToLaterBatchesAndTheTableStaysBounded) {
  BatchNumbers numbers(1);
  for (std::uint64_t producer = 1; producer <= 5; ++producer) {
    const BatchNumber number{.producer = producer, .is_transactional = true};
    for (const PartitionId partition : {PartitionId{1}, PartitionId{2}, PartitionId{3}})
      ASSERT_TRUE(numbers.place({.count = 1, .part = partition, .number = number}, 1, 0));
    numbers.unpin(producer, false);
    EXPECT_EQ(numbers.size(), producer == 1 ? 3U : 4U);
  }
}

TEST_F(TopicsTest, AStateWithLogsComesBackAsItWasAndNoShorterOneDoes) {
  ASSERT_TRUE(follow(RegisterProducer{}));
  const ProducerId producer{state.applied()};
  ASSERT_TRUE(append({.producer = producer, .sequence = 1, .count = 9}));
  ASSERT_TRUE(append({.producer = producer, .sequence = 2, .count = 2, .part = orders().partitions[1]}));
  ASSERT_TRUE(append({.count = 1, .key = {1, 2}, .part = orders().partitions[0]}));
  ASSERT_TRUE(append_batch({7, 0, 0}));
  const std::string bytes = encode(state);
  const auto decoded = decode_state(std::as_bytes(std::span(bytes)));
  ASSERT_TRUE(decoded) << decoded.error().what;
  EXPECT_EQ(encode(*decoded), bytes);
  const BegunTables begun = begin_encoding_tables(state);
  EXPECT_EQ(begun.front + begun.encode_rest(), encode_tables(state));
  EXPECT_EQ(decoded->producers().find(producer, 2)->part, 1u);
  EXPECT_EQ(decoded->producers().find(producer, 2)->offset, 0u);
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(decode_state(std::as_bytes(std::span(bytes).first(size)))) << size;
}

TEST(GroupsOfLogs, ComeBackFromTheBytesOfTheirEntry) {
  const Batch batch{{{.count = 1, .bytes = 4},
                     {.count = 1, .bytes = 4, .key = {1, 2}, .part = PartitionId{3}, .offset = 17},
                     {.count = 99, .bytes = 2, .is_record_batch = true, .number = {5, 6, 7}}}};
  const std::string messages("\0\0\0\0\0\0\0\0ab", 10);
  std::string bytes;
  const EntryPtr made = make_entry(4, {1, 0, NodeId{1}}, 0, batch, {Bytes::copy_of(messages)});
  for (const Bytes& piece : made->encoded) bytes += piece.text();
  const auto entry = parse_entry(4, Bytes::copy_of(bytes));
  ASSERT_TRUE(entry) << entry.error().what;
  EXPECT_EQ((*entry)->content, EntryContent(batch));
  EXPECT_EQ(messages_of(**entry).text(), messages);
  EXPECT_EQ((*entry)->message_count(), 100u);
}

}  // namespace
}  // namespace bellwether::state::topics_test
