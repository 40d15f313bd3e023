#include "api/kafka/fetch/fetch_records.hpp"

#include <gtest/gtest.h>

#include "fixture.hpp"

namespace bellwether::kafka::fetch_records_test {
namespace {

constexpr std::int16_t version = 12;
constexpr std::int32_t plenty = 1 << 20;

StoredBatch plain(Offset offset, std::uint32_t count, char bytes_each) {
  std::string bytes;
  for (std::uint32_t at = 0; at < count; ++at)
    bytes += bytes_each + std::string(3, '\0') + std::string(static_cast<std::size_t>(bytes_each), 'x');
  return {.offset = offset, .count = count, .bytes = Bytes::of(bytes)};
}

StoredBatch batch(Offset offset, std::size_t value_bytes) {
  return {.offset = offset,
          .count = 1,
          .is_record_batch = true,
          .bytes = batch_of(std::string(value_bytes, 'x'))};
}

// Returns the first offset and the count of each batch.
using Runs = std::vector<std::pair<std::int64_t, std::int32_t>>;
Runs runs_in(const FetchPartition& partition) {
  Runs runs;
  for (Wire io = Wire::reading(Bytes::of(joined(partition.records)), {}); !io.rest().empty();) {
    const Bytes start = io.rest();
    Bytes rest;
    io.field(runs.emplace_back().first);
    io.field(rest);
    const auto header = records::check_batch(start.slice(0, 12 + rest.size()).span());
    runs.back().second = static_cast<std::int32_t>(header.value().count);
  }
  return runs;
}

void build(std::size_t bytes_max, const std::vector<std::pair<StoredBatch, FetchPartition*>>& batches,
           PlainBatches& shared) {
  RecordsBuilder builder(version, bytes_max);
  for (const auto& [batch, partition] : batches) builder.add(batch, *partition, shared);
  builder.build();
}

TEST(KafkaFetchRecords, TheFirstBatchComesWholeWhateverTheLimitsSay) {
  PlainBatches shared;
  FetchPartition one{.partition_max_bytes = 1};
  FetchPartition other{.partition_max_bytes = 1};
  build(1, {{batch(0, 5000), &one}, {batch(1, 1), &one}, {batch(0, 1), &other}}, shared);
  EXPECT_EQ(runs_in(one), (Runs{{0, 1}}));
  EXPECT_EQ(runs_in(other), Runs());
}

TEST(KafkaFetchRecords, APartLeavesNoBatchOutBehindOneThatDoesNotFit) {
  PlainBatches shared;
  FetchPartition one{.partition_max_bytes = 1000};
  FetchPartition other{.fetch_offset = 7, .partition_max_bytes = 1};
  build(plenty, {{batch(0, 1), &one}, {batch(1, 5000), &one}, {batch(2, 1), &one}, {batch(7, 1), &other}},
        shared);
  EXPECT_EQ(runs_in(one), (Runs{{0, 1}}));
  EXPECT_EQ(runs_in(other), (Runs{{7, 1}}));
}

TEST(KafkaFetchRecords, APlainGroupBeginsAtTheOffsetAndNothingFollowsWhereItIsCut) {
  PlainBatches shared;
  FetchPartition partition{.fetch_offset = 15, .partition_max_bytes = 500};
  build(plenty, {{plain(10, 100, 100), &partition}, {plain(110, 1, 0), &partition}}, shared);
  EXPECT_EQ(runs_in(partition), (Runs{{15, 4}}));
}

// Each batch might decompress to 64 MiB and yields one line, so the response size would not bound the work.
TEST(KafkaFetchRecords, AnAnswerInAnOldFormatUnpacksFourOfTheLargestBatchesAtMost) {
  PlainBatches shared;
  for (const auto& [of_fetch, batches] : {std::pair<std::int16_t, Offset>{3, 4}, {4, 10}}) {
    FetchPartition partition{.partition_max_bytes = plenty};
    RecordsBuilder builder(of_fetch, plenty);
    for (Offset offset = 0; offset < 10; ++offset)
      builder.add({.offset = offset, .count = 1, .is_record_batch = true, .bytes = false_zstd_batch()},
                  partition, shared);
    builder.build();
    // A message of the old formats begins as a batch does, with its offset and its length.
    Offset found = 0;
    for (Wire io = Wire::reading(Bytes::of(joined(partition.records)), {}); !io.rest().empty(); ++found) {
      io.constant(std::int64_t{0});
      io.constant(Bytes());
    }
    EXPECT_EQ(found, batches) << of_fetch;
  }
}

TEST(KafkaFetchRecords, ConsumersShareTheBytesOfOneGroup) {
  PlainBatches shared;
  for (const StoredBatch& stored : {plain(10, 100, 100), batch(10, 5000)}) {
    FetchPartition one{.fetch_offset = 10, .partition_max_bytes = plenty};
    FetchPartition other = one;
    build(plenty, {{stored, &one}}, shared);
    build(plenty, {{stored, &other}}, shared);
    EXPECT_EQ(runs_in(one), (Runs{{10, stored.count}}));
    EXPECT_EQ(one.records.all.back().data(), other.records.all.back().data());
  }
}

}  // namespace
}  // namespace bellwether::kafka::fetch_records_test
