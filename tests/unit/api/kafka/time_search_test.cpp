#include "api/kafka/fetch/time_search.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>

#include "fixture.hpp"
#include "records/timestamps.hpp"

namespace bellwether::kafka::time_search_test {
namespace {

constexpr std::int64_t greatest = -3;

// One partition, of which each read begins at the first batch that the filter does not exclude.
struct OnePartition : FakeLogs {
  void read(std::vector<service::ReadPosition> partitions, const service::ReadLimits&, OnRead done) override {
    ++reads;
    service::ReadResult read{.batches = {}, .partitions = {{fault, {0, next}, next}}, .damage = {}};
    const TimestampFilter& filter = partitions.at(0).timestamps;
    const auto passes = [&](const StoredBatch& batch) {
      return is_indexed && batch.offset >= indexed_from
                 ? records::greatest_timestamp(batch.bytes.span()).value() >= filter.since_ms
                 : batch.time_ms >= filter.unindexed_since_ms;
    };
    const auto from = std::ranges::upper_bound(groups, partitions.at(0).offset, {}, &StoredBatch::next);
    const auto batch = std::find_if(from, groups.end(), passes);
    if (batch != groups.end() && fault == service::ReadError::none) {
      const std::size_t fitting = std::max<std::size_t>(partitions.at(0).bytes_max / batch->bytes.size(), 1);
      read.batches = {batch, batch + std::min({batches_at_once, static_cast<std::ptrdiff_t>(fitting),
                                               groups.end() - batch})};
      read.partitions[0].next = read.batches.back().next();
      batches_read += read.batches.size();
    }
    done(std::move(read));
  }

  bool is_indexed = true;
  Offset indexed_from = 0;
  std::ptrdiff_t batches_at_once = 1;
  std::size_t reads = 0;
  std::size_t batches_read = 0;
};

struct ImmediateWorkers : FakeWorkers {
  bool takes_at_once(const Cost&) override { return true; }
};

struct SearchedNode : FakeNode {
  service::WorkService& workers() override { return immediate; }
  service::TopicService* logs() override { return &partition; }
  ImmediateWorkers immediate;
  OnePartition partition;
};

class KafkaTimeSearch : public KafkaFixture {
 protected:
  using Found = std::pair<std::int64_t, std::int64_t>;

  void SetUp() override { connect_to(searched_); }
  void TearDown() override { server_.reset(); }

  void store(const std::vector<std::int64_t>& times_ms, std::uint64_t entry_ms = 0) {
    records::BatchBuilder builder;
    for (const std::int64_t time_ms : times_ms) builder.add({.value = "a", .time_ms = time_ms});
    const std::uint32_t count = builder.count();
    partition_.groups.push_back(
        {messages_part, partition_.next, count, true, 0, entry_ms, std::move(builder).finish()});
    partition_.next += count;
  }

  // Returns the offset and the timestamp.
  Found search(std::int64_t time_ms, Code expected = Code::none) {
    partition_.reads = partition_.batches_read = 0;
    send(2, 1, on_wire(-1) + part_of_log("messages") + on_wire(time_ms));
    answer(partition_.confirmations, Done{});
    Wire io = receive();
    io.constant(std::int32_t{0});
    io.constant(std::string_view());
    io.constant(std::int64_t{0});
    Code error = Code::unknown_server_error;
    Found found;
    io.field(error);
    io.field(found.second);
    io.field(found.first);
    EXPECT_EQ(error, expected);
    return found;
  }

  SearchedNode searched_;
  OnePartition& partition_ = searched_.partition;
};

TEST_F(KafkaTimeSearch, FindsTheFirstRecordThatIsYoungEnoughInAnyOrderOfTimestamps) {
  std::mt19937 chance(1);
  std::vector<std::int64_t> all;
  for (int batch = 0; batch < 100; ++batch) {
    std::vector<std::int64_t> times_ms(1 + chance() % 4);
    for (std::int64_t& time_ms : times_ms) time_ms = batch + static_cast<std::int64_t>(chance() % 50) - 1;
    store(times_ms);
    all.insert(all.end(), times_ms.begin(), times_ms.end());
    const auto wanted_ms = static_cast<std::int64_t>(chance() % 160);
    const auto first = std::ranges::find_if(all, [&](std::int64_t time_ms) { return time_ms >= wanted_ms; });
    ASSERT_EQ(search(wanted_ms), first == all.end() ? Found(-1, -1) : Found(first - all.begin(), *first));
    const auto youngest = std::ranges::max_element(all);
    ASSERT_EQ(search(greatest), Found(youngest - all.begin(), *youngest));
  }
}

TEST_F(KafkaTimeSearch, ReadsOnlyWhatTheIndexesCannotExclude) {
  for (std::int64_t time_ms = 0; time_ms < 500; ++time_ms) store({time_ms});
  EXPECT_EQ(search(500), Found(-1, -1));
  EXPECT_EQ(search(400), Found(400, 400));
  EXPECT_LT(partition_.reads, 20U);
  EXPECT_EQ(search(greatest), Found(499, 499));
  EXPECT_LT(partition_.reads, 20U);
}

TEST_F(KafkaTimeSearch, AShortSearchFindsAnyTimestampWithoutAnIndex) {
  partition_.is_indexed = false;
  constexpr std::int64_t tomorrow = 86'400'000;
  for (const std::int64_t time_ms : {std::int64_t{5}, tomorrow, std::int64_t{6}}) store({time_ms}, 5);
  EXPECT_EQ(search(tomorrow), Found(1, tomorrow));
}

TEST_F(KafkaTimeSearch, ALongSearchSkipsUnindexedBatchesThatAreMoreThanAnHourTooOld) {
  partition_.is_indexed = false;
  constexpr std::int64_t minute = 60'000;
  // The producer's clock is an hour ahead.
  for (std::int64_t at = 0; at < 1000; ++at)
    store({(at + 60) * minute}, static_cast<std::uint64_t>(at * minute));
  EXPECT_EQ(search(960 * minute), Found(900, 960 * minute));
  EXPECT_EQ(partition_.reads, limits::unindexed_reads_max + 1);
  EXPECT_EQ(search(greatest), Found(999, 1059 * minute));
  EXPECT_LT(partition_.reads, 3 * limits::unindexed_reads_max);
}

// Each search once read all batches again that no stored index had.
TEST_F(KafkaTimeSearch, ALaterSearchSkipsWhatAnEarlierOneHasScanned) {
  partition_.is_indexed = false;
  for (std::int64_t time_ms = 0; time_ms < 500; ++time_ms) store({time_ms});
  EXPECT_EQ(search(500), Found(-1, -1));
  EXPECT_EQ(search(500), Found(-1, -1));
  EXPECT_EQ(partition_.reads, 0U);
  for (const std::int64_t time_ms : {400, 100, 499, 250}) {
    EXPECT_EQ(search(time_ms), Found(time_ms, time_ms));
    EXPECT_EQ(partition_.reads, 1U);
  }
  store({700});
  EXPECT_EQ(search(600), Found(500, 700));
  EXPECT_EQ(partition_.reads, 1U);
}

TEST_F(KafkaTimeSearch, ALaterSearchForTheMaximumGoesStraightToItWhileItExists) {
  partition_.is_indexed = false;
  for (std::int64_t time_ms = 0; time_ms < 500; ++time_ms) store({time_ms});
  store({3});
  EXPECT_EQ(search(greatest), Found(499, 499));
  EXPECT_EQ(search(greatest), Found(499, 499));
  EXPECT_EQ(partition_.reads, 2U);
  partition_.groups.erase(partition_.groups.begin() + 499);
  EXPECT_EQ(search(greatest), Found(498, 498));
  EXPECT_EQ(search(greatest), Found(498, 498));
  EXPECT_EQ(partition_.reads, 2U);
}

TEST_F(KafkaTimeSearch, TheGapsOfCompactionAreReadAtMostOnceMore) {
  partition_.is_indexed = false;
  partition_.batches_at_once = 10;
  for (std::int64_t time_ms = 0; time_ms < 500; ++time_ms) {
    store({time_ms});
    partition_.next += 1;
  }
  EXPECT_EQ(search(500), Found(-1, -1));
  EXPECT_EQ(search(490), Found(980, 490));
  EXPECT_EQ(search(480), Found(960, 480));
  EXPECT_LE(partition_.reads, 2U);
}

// The second search once repeated the growing reads of the first, because each of them began at a gap.
TEST_F(KafkaTimeSearch, TheGapsOfCompactionGetOnlySmallReads) {
  partition_.is_indexed = false;
  partition_.batches_at_once = 20'000;
  for (std::int64_t time_ms = 0; time_ms < 20'000; ++time_ms) {
    partition_.next += 1;
    store({time_ms});
  }
  EXPECT_EQ(search(20'000), Found(-1, -1));
  EXPECT_EQ(search(19'999), Found(39'999, 19'999));
  EXPECT_LT(partition_.batches_read, 7'000U);
}

TEST_F(KafkaTimeSearch, ARemovedRecordAttractsOnlyOneMoreSearch) {
  partition_.is_indexed = false;
  for (const std::int64_t time_ms : {1, 900, 2, 3}) store({time_ms});
  EXPECT_EQ(search(1'000), Found(-1, -1));
  partition_.groups.erase(partition_.groups.begin() + 1);
  EXPECT_EQ(search(800), Found(-1, -1));
  EXPECT_EQ(search(800), Found(-1, -1));
  EXPECT_EQ(partition_.reads, 0U);
}

TEST_F(KafkaTimeSearch, WhatALongSearchHasSkippedByAppendTimesIsNotRemembered) {
  partition_.is_indexed = false;
  constexpr std::int64_t tomorrow = 86'400'000;
  for (std::int64_t at = 0; at < 50; ++at) store({at == 40 ? tomorrow : at}, 5);
  EXPECT_EQ(search(tomorrow), Found(-1, -1));
  EXPECT_EQ(search(tomorrow), Found(40, tomorrow));
}

TEST_F(KafkaTimeSearch, NothingIsRememberedFromAnotherEpoch) {
  store({5});
  EXPECT_EQ(search(9), Found(-1, -1));
  partition_.groups.clear();
  partition_.next = 0;
  store({9});
  ++partition_.epoch;
  EXPECT_EQ(search(9), Found(0, 9));
}

TEST_F(KafkaTimeSearch, EarlierSearchesNeverChangeAResultWhileBatchesComeAndGo) {
  std::mt19937 chance(1);
  partition_.indexed_from = 150;
  std::map<std::int64_t, std::int64_t> times_ms;
  for (std::int64_t round = 0; round < 600; ++round) {
    if (!partition_.groups.empty() && chance() % 4 == 0) {
      const auto batch = partition_.groups.begin() + std::ssize(times_ms) % std::ssize(partition_.groups);
      for (Offset at = batch->offset; at < batch->next(); ++at) times_ms.erase(static_cast<std::int64_t>(at));
      partition_.groups.erase(batch);
    } else {
      std::vector<std::int64_t> added(1 + chance() % 3);
      auto offset = static_cast<std::int64_t>(partition_.next);
      for (std::int64_t& time_ms : added)
        times_ms[offset++] = time_ms = round / 2 + static_cast<std::int64_t>(chance() % 100);
      store(added);
    }
    partition_.batches_at_once = static_cast<std::ptrdiff_t>(1 + chance() % 5);
    const auto found = [&](auto record) { return record == times_ms.end() ? Found(-1, -1) : Found(*record); };
    const std::int64_t wanted_ms = static_cast<std::int64_t>(chance()) % (round / 2 + 120);
    const auto first =
        std::ranges::find_if(times_ms, [&](auto record) { return record.second >= wanted_ms; });
    ASSERT_EQ(search(wanted_ms), found(first)) << round;
    const auto maximum = std::ranges::max_element(times_ms, {}, [](auto record) { return record.second; });
    ASSERT_EQ(search(greatest), found(maximum)) << round;
  }
}

TEST_F(KafkaTimeSearch, PassesOverGapsAndReportsDamage) {
  store({5, 9});
  partition_.next += 1'000'000;
  EXPECT_EQ(search(greatest), Found(1, 9));
  EXPECT_EQ(search(10), Found(-1, -1));
  store({7, 11});
  EXPECT_EQ(search(10), Found(1'000'003, 11));
  partition_.fault = service::ReadError::unreadable;
  search(1, Code::kafka_storage_error);
}

}  // namespace
}  // namespace bellwether::kafka::time_search_test
