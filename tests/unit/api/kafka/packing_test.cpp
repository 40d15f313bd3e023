#include "api/kafka/packing.hpp"

#include <gtest/gtest.h>

#include "fixture.hpp"

namespace bellwether::kafka::packing_test {
namespace {

constexpr std::int16_t version = 12;
constexpr std::int32_t plenty = 1 << 20;

StoredGroup plain(Offset offset, std::uint32_t count, char bytes_each) {
  std::string bytes;
  for (std::uint32_t at = 0; at < count; ++at)
    bytes += bytes_each + std::string(3, '\0') + std::string(static_cast<std::size_t>(bytes_each), 'x');
  return {.offset = offset, .count = count, .bytes = Bytes::of(bytes)};
}

StoredGroup batch(Offset offset, std::size_t value_bytes) {
  return {.offset = offset,
          .count = 1,
          .is_record_batch = true,
          .bytes = batch_of(std::string(value_bytes, 'x'))};
}

// Returns the first offset and the count of each batch.
using Runs = std::vector<std::pair<std::int64_t, std::int32_t>>;
Runs runs_in(const FetchedPart& part) {
  Runs runs;
  for (Wire io = Wire::reading(Bytes::of(joined(part.batches)), {}); !io.rest().empty();) {
    const Bytes start = io.rest();
    Bytes rest;
    io.field(runs.emplace_back().first);
    io.field(rest);
    const auto header = records::check_batch(start.slice(0, 12 + rest.size()).span());
    runs.back().second = static_cast<std::int32_t>(header.value().count);
  }
  return runs;
}

void pack(std::size_t bytes_max, const std::vector<std::pair<StoredGroup, FetchedPart*>>& groups,
          PlainBatches& shared) {
  Packing packing(version, bytes_max);
  for (const auto& [group, part] : groups) packing.add(group, *part, shared);
  packing.pack();
}

TEST(KafkaPacking, TheFirstBatchComesWholeWhateverTheLimitsSay) {
  PlainBatches shared;
  FetchedPart one{.bytes_max = 1};
  FetchedPart other{.bytes_max = 1};
  pack(1, {{batch(0, 5000), &one}, {batch(1, 1), &one}, {batch(0, 1), &other}}, shared);
  EXPECT_EQ(runs_in(one), (Runs{{0, 1}}));
  EXPECT_EQ(runs_in(other), Runs());
}

TEST(KafkaPacking, APartLeavesNoBatchOutBehindOneThatDoesNotFit) {
  PlainBatches shared;
  FetchedPart one{.bytes_max = 1000};
  FetchedPart other{.offset = 7, .bytes_max = 1};
  pack(plenty, {{batch(0, 1), &one}, {batch(1, 5000), &one}, {batch(2, 1), &one}, {batch(7, 1), &other}},
       shared);
  EXPECT_EQ(runs_in(one), (Runs{{0, 1}}));
  EXPECT_EQ(runs_in(other), (Runs{{7, 1}}));
}

TEST(KafkaPacking, APlainGroupBeginsAtTheOffsetAndNothingFollowsWhereItIsCut) {
  PlainBatches shared;
  FetchedPart part{.offset = 15, .bytes_max = 500};
  pack(plenty, {{plain(10, 100, 100), &part}, {plain(110, 1, 0), &part}}, shared);
  EXPECT_EQ(runs_in(part), (Runs{{15, 4}}));
}

// Each of these batches might unpack to 64 MiB and gives only a sentence, so the size of the answer would not end the work.
TEST(KafkaPacking, AnAnswerInAnOldFormatUnpacksFourOfTheLargestBatchesAtMost) {
  PlainBatches shared;
  for (const auto& [of_fetch, batches] : {std::pair<std::int16_t, Offset>{3, 4}, {4, 10}}) {
    FetchedPart part{.bytes_max = plenty};
    Packing packing(of_fetch, plenty);
    for (Offset offset = 0; offset < 10; ++offset)
      packing.add({.offset = offset, .count = 1, .is_record_batch = true, .bytes = false_zstd_batch()}, part,
                  shared);
    packing.pack();
    // A message of the old formats begins as a batch does, with its offset and its length.
    Offset found = 0;
    for (Wire io = Wire::reading(Bytes::of(joined(part.batches)), {}); !io.rest().empty(); ++found) {
      io.constant(std::int64_t{0});
      io.constant(Bytes());
    }
    EXPECT_EQ(found, batches) << of_fetch;
  }
}

TEST(KafkaPacking, ConsumersShareTheBytesOfOneGroup) {
  PlainBatches shared;
  for (const StoredGroup& group : {plain(10, 100, 100), batch(10, 5000)}) {
    FetchedPart one{.offset = 10, .bytes_max = plenty};
    FetchedPart other = one;
    pack(plenty, {{group, &one}}, shared);
    pack(plenty, {{group, &other}}, shared);
    EXPECT_EQ(runs_in(one), (Runs{{10, group.count}}));
    EXPECT_EQ(one.batches.all.back().data(), other.batches.all.back().data());
  }
}

}  // namespace
}  // namespace bellwether::kafka::packing_test
