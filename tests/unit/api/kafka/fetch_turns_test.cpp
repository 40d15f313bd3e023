#include "api/kafka/fetch_turns.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <random>
#include <string>

namespace bellwether::kafka::fetch_turns_test {
namespace {

// A log of batches with one message each, and a consumer of all its partitions.
class KafkaFetchTurns : public testing::Test {
 protected:
  void store(std::uint32_t part, std::size_t batches, std::size_t bytes = 100) {
    for (std::size_t batch = 0; batch < batches; ++batch) {
      log_.push_back({.part = PartId{part},
                      .offset = ends_[PartId{part}]++,
                      .count = 1,
                      .bytes = Bytes::of(std::string(bytes, 'x'))});
    }
  }

  // Reads as a member does: in the order of the log, until a batch does not fit.
  service::PartsRead read(PlannedRead planned) {
    service::PartsRead read;
    for (const service::PartFrom& from : planned.parts)
      read.parts.push_back({{}, {0, ends_[from.part]}, from.offset});
    for (const StoredGroup& group : log_) {
      const auto from = std::ranges::find(planned.parts, group.part, &service::PartFrom::part);
      if (from == planned.parts.end()) continue;
      Offset& next = read.parts[static_cast<std::size_t>(from - planned.parts.begin())].next;
      if (group.offset != next || (next > from->offset && group.bytes.size() > from->bytes_max)) continue;
      if (!read.groups.empty() && bytes_read(read) + group.bytes.size() > planned.bytes_max) break;
      from->bytes_max -= std::min(from->bytes_max, group.bytes.size());
      read.groups.push_back(group);
      ++next;
    }
    return read;
  }

  // Returns how many batches each partition gets.
  std::map<std::uint32_t, int> fetch(const std::vector<std::uint32_t>& parts, std::size_t bytes_max) {
    std::vector<service::PartFrom> all;
    std::vector<std::size_t> behind;
    for (const std::uint32_t part : parts) {
      if (offsets_[PartId{part}] < ends_[PartId{part}]) behind.push_back(all.size());
      all.push_back({PartId{part}, offsets_[PartId{part}]});
    }
    const auto first = turns_.first_read(all, behind, bytes_max);
    service::PartsRead response = read(first.value_or(PlannedRead{all, bytes_max}));
    if (first) response = join_reads(all, response, read(second_read(all, response, bytes_max)), bytes_max);
    turns_.on_response(all, response);
    EXPECT_TRUE(response.groups.size() == 1 || bytes_read(response) <= bytes_max);
    std::map<std::uint32_t, int> batches;
    for (const StoredGroup& group : response.groups) {
      EXPECT_EQ(group.offset, offsets_[group.part]++);
      ++batches[number(group.part)];
    }
    for (std::size_t at = 0; at < all.size(); ++at)
      EXPECT_EQ(response.parts[at].next, offsets_[all[at].part]);
    return batches;
  }

  std::vector<StoredGroup> log_;
  std::map<PartId, Offset> ends_;
  std::map<PartId, Offset> offsets_;
  FetchTurns turns_;
};

using Batches = std::map<std::uint32_t, int>;

TEST_F(KafkaFetchTurns, TheFirstFetchOfAConnectionBeginsWithItsFirstPartitionThatHasMessages) {
  for (const std::uint32_t part : {1U, 2U, 3U}) store(part, 2);
  EXPECT_EQ(fetch({4, 3, 2, 1}, 1), (Batches{{3, 1}}));
}

// A consumer once got nothing of its other topics until it had read all of an older backlog.
TEST_F(KafkaFetchTurns, ABacklogSharesTheResponseWithNewerMessages) {
  for (const std::uint32_t part : {1U, 2U, 3U}) store(part, 100);
  EXPECT_EQ(fetch({1, 2, 3}, 1000), (Batches{{1, 10}}));
  EXPECT_EQ(fetch({1, 2, 3}, 1000), (Batches{{1, 6}, {2, 2}, {3, 2}}));
}

TEST_F(KafkaFetchTurns, NoPartitionWaitsForMoreThanTwoRoundsWhateverTheSizes) {
  std::vector<std::uint32_t> parts(8);
  std::iota(parts.begin(), parts.end(), 1);
  std::mt19937 chance(1);
  for (const std::uint32_t part : parts) {
    for (int batch = 0; batch < 60; ++batch) store(part, 1, 1 + chance() % 2000);
  }
  std::map<std::uint32_t, std::size_t> waited;
  while (offsets_ != ends_) {
    const Batches batches = fetch(parts, 1 + chance() % 4000);
    ASSERT_FALSE(batches.empty());
    for (const std::uint32_t part : parts) {
      const bool is_served = batches.contains(part) || offsets_[PartId{part}] == ends_[PartId{part}];
      waited[part] = is_served ? 0 : waited[part] + 1;
      ASSERT_LT(waited[part], 2 * parts.size());
    }
  }
}

}  // namespace
}  // namespace bellwether::kafka::fetch_turns_test
