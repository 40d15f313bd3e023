#include "api/kafka/fetch/fetch_fairness.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <random>
#include <string>

namespace bellwether::kafka::fetch_fairness_test {
namespace {

// A log of batches with one message each, and a consumer of all its partitions.
class KafkaFetchFairness : public testing::Test {
 protected:
  void store(std::uint32_t partition, std::size_t batches, std::size_t bytes = 100) {
    for (std::size_t batch = 0; batch < batches; ++batch) {
      log_.push_back({.part = PartitionId{partition},
                      .offset = ends_[PartitionId{partition}]++,
                      .count = 1,
                      .bytes = Bytes::of(std::string(bytes, 'x'))});
    }
  }

  // Reads as a member does: in the order of the log, until a batch does not fit.
  service::ReadResult read(PlannedRead planned) {
    service::ReadResult read;
    for (const service::ReadPosition& from : planned.partitions)
      read.partitions.push_back({{}, {0, ends_[from.partition]}, from.offset});
    for (const StoredBatch& batch : log_) {
      const auto from = std::ranges::find(planned.partitions, batch.part, &service::ReadPosition::partition);
      if (from == planned.partitions.end()) continue;
      Offset& next = read.partitions[static_cast<std::size_t>(from - planned.partitions.begin())].next;
      if (batch.offset != next || (next > from->offset && batch.bytes.size() > from->bytes_max)) continue;
      if (!read.batches.empty() && bytes_read(read) + batch.bytes.size() > planned.bytes_max) break;
      from->bytes_max -= std::min(from->bytes_max, batch.bytes.size());
      read.batches.push_back(batch);
      ++next;
    }
    return read;
  }

  // Returns how many batches each partition gets.
  std::map<std::uint32_t, int> fetch(const std::vector<std::uint32_t>& partitions, std::size_t bytes_max) {
    std::vector<PlannedPartition> all;
    for (const std::uint32_t partition : partitions) {
      const PartitionId id{partition};
      all.push_back({{id, offsets_[id]}, offsets_[id] < ends_[id]});
    }
    const auto first = fairness_.first_read(all, bytes_max);
    service::ReadResult response = read(first.value_or(PlannedRead{{all.begin(), all.end()}, bytes_max}));
    if (first) response = join_reads(all, response, read(second_read(all, response, bytes_max)), bytes_max);
    fairness_.on_response(all, response);
    EXPECT_TRUE(response.batches.size() == 1 || bytes_read(response) <= bytes_max);
    std::map<std::uint32_t, int> batches;
    for (const StoredBatch& batch : response.batches) {
      EXPECT_EQ(batch.offset, offsets_[batch.part]++);
      ++batches[number(batch.part)];
    }
    for (std::size_t at = 0; at < all.size(); ++at)
      EXPECT_EQ(response.partitions[at].next, offsets_[all[at].partition]);
    return batches;
  }

  std::vector<StoredBatch> log_;
  std::map<PartitionId, Offset> ends_;
  std::map<PartitionId, Offset> offsets_;
  FetchFairness fairness_;
};

using Batches = std::map<std::uint32_t, int>;

TEST_F(KafkaFetchFairness, TheFirstFetchOfAConnectionBeginsWithItsFirstPartitionThatHasMessages) {
  for (const std::uint32_t partition : {1U, 2U, 3U}) store(partition, 2);
  EXPECT_EQ(fetch({4, 3, 2, 1}, 1), (Batches{{3, 1}}));
}

// A consumer once got nothing of its other topics until it had read all of an older backlog.
TEST_F(KafkaFetchFairness, ABacklogSharesTheResponseWithNewerMessages) {
  for (const std::uint32_t partition : {1U, 2U, 3U}) store(partition, 100);
  EXPECT_EQ(fetch({1, 2, 3}, 1000), (Batches{{1, 10}}));
  EXPECT_EQ(fetch({1, 2, 3}, 1000), (Batches{{1, 6}, {2, 2}, {3, 2}}));
}

TEST_F(KafkaFetchFairness, NoPartitionWaitsForMoreThanTwoRoundsWhateverTheSizes) {
  std::vector<std::uint32_t> partitions(8);
  std::iota(partitions.begin(), partitions.end(), 1);
  std::mt19937 chance(1);
  for (const std::uint32_t partition : partitions) {
    for (int batch = 0; batch < 60; ++batch) store(partition, 1, 1 + chance() % 2000);
  }
  std::map<std::uint32_t, std::size_t> waited;
  while (offsets_ != ends_) {
    const Batches batches = fetch(partitions, 1 + chance() % 4000);
    ASSERT_FALSE(batches.empty());
    for (const std::uint32_t partition : partitions) {
      const bool is_served =
          batches.contains(partition) || offsets_[PartitionId{partition}] == ends_[PartitionId{partition}];
      waited[partition] = is_served ? 0 : waited[partition] + 1;
      ASSERT_LT(waited[partition], 2 * partitions.size());
    }
  }
}

}  // namespace
}  // namespace bellwether::kafka::fetch_fairness_test
