// A read through the index returns exactly the live batches, or leaves the work to a read of all entries.
#include "storage/cleaner/sparse_read.hpp"

#include <gtest/gtest.h>

#include "log_of_parts.hpp"
#include "samples.hpp"
#include "storage/recovery/log_opening.hpp"

namespace bellwether::storage::sparse_read_test {
namespace {

constexpr std::uint64_t segment_bytes = std::uint64_t{64} * 1024;

// Partitions 1 and 2 are small, and partition 3 has most of the bytes.
class SparseRead : public testing::Test {
 protected:
  static constexpr Index listed_as_entry = 7;
  static constexpr Index listed_by_batches = 8;
  static constexpr Index only_of_partition_3 = 9;

  SparseRead() {
    for (int round = 0; round < 6; ++round) {
      model_.add_groups({{.part = 2}, {.part = 0}, {.part = 1, .count = 3}, {.part = 3}});
      model_.add_groups(
          {{.part = 1}, {.part = 3, .bytes = 7'000}, {.part = 2, .is_record_batch = true}, {.part = 1}});
      model_.add_groups({{.part = 3, .bytes = 7'000}});
    }
    std::vector<std::vector<replication::Record>> writes = {{test::promise(1)}};
    for (Index index = 1; index <= model_.last(); ++index)
      writes.push_back({test::append(index, {model_.at(index)})});
    writes.push_back({replication::DecidedRecord{model_.last()}, test::promise(2)});
    folder_.emplace(test::image_of(writes, segment_bytes));
    log_ = open_log(folder_->folder(), {.segment_bytes = segment_bytes}, {}).value();
    segment_ = log_.map->segments().front();
  }

  Usage usage_of(const std::vector<std::uint32_t>& parts) const {
    UsageTally tally;
    for (Index index = 1; index < segment_.live_end; ++index) tally.add(index, *model_.at(index), 0);
    Usage usage = tally.usage();
    std::erase_if(usage.lines, [&](const UsageLine& line) {
      return std::ranges::count(parts, number(line.partition)) == 0;
    });
    return usage;
  }

  // Returns the batches of all chunks of the first segment.
  std::optional<std::vector<std::string>> read(const Usage& live, std::size_t chunk_bytes = segment_bytes) {
    EntryReader reader(*log_.folder, *log_.map, {});
    std::vector<std::string> texts;
    for (Index from = 0; from < live.to;) {
      const auto chunk =
          read_sparsely(reader, segment_, live, log_.map->ballots(), {from + 1, live.to + 1}, chunk_bytes);
      if (!chunk) return std::nullopt;
      for (const StoredBatch& batch : chunk->batches) texts.push_back(test::text_of(batch));
      from = chunk->to;
    }
    return texts;
  }

  std::vector<std::string> small_partitions() const {
    return test::texts_of(model_.batches_from({{PartitionId{1}, 0}, {PartitionId{2}, 0}}, segment_.live_end));
  }

  void flip_a_bit_of(Index index) {
    const auto disk = log_.folder->open(segment_name(segment_.header.number)).value();
    std::string text(segment_bytes, '\0');
    ASSERT_TRUE(disk->read(0, std::as_writable_bytes(std::span(text))));
    text.at(text.find(test::LogOfParts::mark_of(index)) + 20) ^= 1;
    const Piece piece = std::as_bytes(std::span(text));
    ASSERT_TRUE(disk->write(0, {&piece, 1}));
  }

  test::LogOfParts model_{3};
  std::optional<test::MemoryFolder> folder_;
  OpenedLog log_;
  SegmentPlace segment_;
};

TEST_F(SparseRead, ChunksOfAnySizeHaveEachLiveBatchOnceAndInOrder) {
  ASSERT_GT(segment_.live_end, only_of_partition_3);
  for (const std::size_t chunk_bytes : {1U, 500U, 100'000U})
    EXPECT_EQ(read(usage_of({1, 2}), chunk_bytes), small_partitions());
}

TEST_F(SparseRead, DeclinesAMostlyLiveSegmentAndATopicWithoutAList) {
  EXPECT_FALSE(read(usage_of({3})));
  EXPECT_FALSE(read(usage_of({0, 1})));
}

TEST_F(SparseRead, DeclinesAnIndexThatEndsBeforeTheUsage) {
  Usage live = usage_of({1});
  ++live.lines.front().next;
  EXPECT_FALSE(read(live));
}

TEST_F(SparseRead, OnlyDamageOfLiveBatchesMatters) {
  flip_a_bit_of(only_of_partition_3);
  for (const Index index : {listed_as_entry, listed_by_batches}) {
    EXPECT_EQ(read(usage_of({1, 2})), small_partitions());
    flip_a_bit_of(index);
    EXPECT_FALSE(read(usage_of({1, 2}))) << index;
    flip_a_bit_of(index);
  }
}

TEST_F(SparseRead, DeclinesAnIndexThatWasRebuiltAroundDamage) {
  ASSERT_TRUE(log_.folder->remove(index_name(segment_.header.number)));
  EXPECT_EQ(read(usage_of({1, 2})), small_partitions());
  flip_a_bit_of(listed_as_entry);
  EXPECT_FALSE(read(usage_of({1, 2})));
}

}  // namespace
}  // namespace bellwether::storage::sparse_read_test
