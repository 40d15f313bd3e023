#include "storage/reading/batch_picker.hpp"

#include <gtest/gtest.h>

#include "log_of_parts.hpp"

namespace bellwether::storage::batch_picker_test {
namespace {

using test::LogOfParts;
using test::texts_of;

WantedPartition want(std::uint32_t partition, Offset offset = 0, std::size_t bytes_left = 1'000'000) {
  return {.partition = PartitionId{partition}, .offset = offset, .until = 1'000, .bytes_left = bytes_left};
}

std::vector<StoredBatch> pick(const LogOfParts& log, std::vector<WantedPartition> wants,
                              BatchPicker::Limits limits = {.bytes_max = 1'000'000, .batches_max = 100}) {
  BatchPicker picker(std::move(wants), limits);
  Offset offset = 0;
  for (Index index = 1; index <= log.last(); ++index) {
    picker.take(index, *log.at(index), offset, log.at(index)->encoded_bytes);
    offset += log.at(index)->message_count();
  }
  return picker.batches();
}

TEST(BatchPicker, BeginsEachPartWithTheGroupThatContainsItsOffset) {
  LogOfParts log(2);
  log.add_groups({{.part = 1, .count = 3}, {.part = 0, .count = 2}, {.part = 2}});
  log.add_groups({{.part = 0, .count = 2, .is_record_batch = true}, {.part = 1, .count = 3}, {.part = 0}});
  const auto& all = log.batches();
  EXPECT_EQ(texts_of(pick(log, {want(1, 5), want(0, 3)})), texts_of({all[3], all[4], all[5]}));
}

TEST(BatchPicker, TakesTheFirstGroupWhateverItsSizeAndLeavesNoneOutAtTheLimit) {
  LogOfParts log(2);
  log.add_groups({{.part = 1, .bytes = 100}, {.part = 2, .bytes = 100}, {.part = 1, .bytes = 20}});
  const auto& all = log.batches();
  EXPECT_EQ(texts_of(pick(log, {want(1), want(2)}, {.bytes_max = 0, .batches_max = 0})), texts_of({all[0]}));
  EXPECT_EQ(texts_of(pick(log, {want(1), want(2)}, {.bytes_max = 150, .batches_max = 9})),
            texts_of({all[0]}));
  EXPECT_EQ(texts_of(pick(log, {want(1), want(2)}, {.bytes_max = 220, .batches_max = 2})),
            texts_of({all[0], all[1]}));
}

TEST(BatchPicker, APartThatHasItsShareEndsAndTheOthersGoOn) {
  LogOfParts log(2);
  log.add_groups(
      {{.part = 1, .bytes = 100}, {.part = 1, .bytes = 100}, {.part = 1, .bytes = 20}, {.part = 2}});
  const auto& all = log.batches();
  EXPECT_EQ(texts_of(pick(log, {want(1, 0, 150), want(2, 0, 1)})), texts_of({all[0], all[3]}));
}

TEST(BatchPicker, SharesTheBytesUnlessTheyAreASmallPieceOfTheirEntry) {
  LogOfParts log(2);
  log.add_groups({{.part = 1, .bytes = 100}, {.part = 2, .bytes = 10'000}});
  const auto& all = log.batches();
  EXPECT_NE(pick(log, {want(1)}).at(0).bytes.data(), all[0].bytes.data());
  EXPECT_EQ(pick(log, {want(2)}).at(0).bytes.data(), all[1].bytes.data());
  EXPECT_EQ(pick(log, {want(1), want(2)}).at(0).bytes.data(), all[0].bytes.data());
}

TEST(BatchPicker, GroupsFromTheDiskKeepLittleElseAlive) {
  LogOfParts log(2);
  log.add_groups({{.part = 1, .bytes = 300'000}, {.part = 2, .bytes = 300'000}});
  const Entry& entry = *log.at(log.last());
  const auto is_shared = [&](std::vector<WantedPartition> wants) {
    BatchPicker picker(std::move(wants), {.bytes_max = 1'000'000, .batches_max = 9});
    picker.take(log.last(), entry, 0, entry.encoded_bytes, BatchPicker::Source::disk);
    return picker.batches().at(0).bytes.data() == log.batches()[0].bytes.data();
  };
  EXPECT_FALSE(is_shared({want(1)}));
  EXPECT_TRUE(is_shared({want(1), want(2)}));
}

TEST(BatchPicker, JoinsNeighbouringPlainGroupsOfOnePartAndEntryIntoARun) {
  LogOfParts log(2);
  log.add_groups({{.part = 1, .count = 2},
                  {.part = 1},
                  {.part = 2},
                  {.part = 1},
                  {.part = 1, .is_record_batch = true},
                  {.part = 1},
                  {.part = 1, .bytes = 70'000}});
  log.add_groups({{.part = 1}, {.part = 1, .count = 3}});
  BatchPicker picker({want(1)}, {.bytes_max = 1'000'000, .batches_max = 9, .wants_runs = true});
  for (const Index index : {log.last() - 1, log.last()}) picker.take(index, *log.at(index), 0, 0);
  std::vector<std::pair<Offset, std::uint32_t>> runs;
  std::string picked;
  for (const StoredBatch& run : picker.batches()) {
    runs.emplace_back(run.offset, run.count);
    picked += run.bytes.text();
  }
  EXPECT_EQ(runs, (decltype(runs){{0, 3}, {3, 1}, {4, 1}, {5, 1}, {6, 1}, {7, 4}}));
  std::string stored;
  for (const StoredBatch& batch : log.batches())
    stored += batch.part == PartitionId{1} ? batch.bytes.text() : "";
  EXPECT_EQ(picked, stored);
}

TEST(BatchPicker, JoinsAGroupThatLiesInSeveralPieces) {
  const Batch batch{{{.count = 1, .bytes = 4}, {.count = 1, .bytes = 5}}};
  const EntryPtr entry = make_entry(1, {}, 0, batch, {Bytes::of("..abc"), Bytes::of("de"), Bytes::of("fg")});
  BatchPicker picker({want(0)}, {.bytes_max = 100, .batches_max = 9});
  picker.take(1, *entry, 0, 0);
  ASSERT_EQ(picker.batches().size(), 2u);
  EXPECT_EQ(picker.batches()[0].bytes.text(), "..ab");
  EXPECT_EQ(picker.batches()[1].bytes.text(), "cdefg");
}

}  // namespace
}  // namespace bellwether::storage::batch_picker_test
