// What a connection keeps from one Fetch to the next: the bounds, and the cases that a healthy cluster does not show.
#include <gtest/gtest.h>

#include "api/kafka/fetch/fetch_pacing.hpp"
#include "api/kafka/fetch/fetch_reads.hpp"
#include "api/kafka/fetch/fetch_session.hpp"
#include "api/kafka/fetch/quiet_partitions.hpp"
#include "fixture.hpp"

namespace bellwether::kafka::fetch_state_test {
namespace {

using namespace std::chrono_literals;

struct Topics : FakeLogs {
  Subscription wait(const std::vector<service::ReadPosition>&, std::function<void()> woken) override {
    waiting.push_back(std::move(woken));
    return nullptr;
  }
};

class KafkaFetchState : public testing::Test {
 protected:
  Code request(FetchSession& session, std::int32_t epoch, std::int32_t partitions) {
    FetchRequest request;
    request.session_id = session.id();
    request.session_epoch = epoch;
    FetchTopic& topic = request.topics.emplace_back();
    for (std::int32_t index = 0; index < partitions; ++index) topic.partitions.push_back({index});
    return session.on_request(request, false, memory_);
  }

  void read_ahead() {
    topics_.groups = {{.part = PartitionId{1}, .bytes = Bytes::of("1")},
                      {.part = PartitionId{2}, .bytes = Bytes::of("2")}};
    ahead_.start({topics_, io_.get_executor(), nullptr, guess_, std::nullopt, {}}, memory_.try_acquire(2000));
  }

  asio::io_context io_;
  Topics topics_;
  transport::Semaphore memory_{2000};
  ReadAhead ahead_;
  std::vector<PlannedPartition> guess_{{{PartitionId{1}, 0}}, {{PartitionId{2}, 0}}};
  const std::chrono::steady_clock::time_point now_{1h};
};

TEST_F(KafkaFetchState, AConsumerGoesWithoutASessionWhileOthersHaveTheMemory) {
  FetchSession first;
  FetchSession second;
  EXPECT_EQ(request(first, 0, 32), Code::none);
  EXPECT_EQ(request(second, 0, 32), Code::none);
  EXPECT_NE(first.id(), 0);
  EXPECT_EQ(second.id(), 0);
  EXPECT_EQ(request(first, 1, 64), Code::fetch_session_id_not_found);
  EXPECT_EQ(request(second, 0, 32), Code::none);
  EXPECT_NE(second.id(), 0);
}

TEST_F(KafkaFetchState, ASessionChecksAQuietPartitionOnlyIfItIsNamedOrHasChanged) {
  FetchSession session;
  // All partitions but 7 turn out to be quiet.
  const auto respond = [&] {
    std::vector<FetchTopic> topics = session.active_topics();
    std::vector<std::int32_t> checked;
    for (FetchPartition& partition : topics.at(0).partitions) {
      checked.push_back(partition.partition_index);
      partition.is_quiet = partition.partition_index != 7;
    }
    session.on_response(topics);
    return checked;
  };
  request(session, 0, 10);
  EXPECT_EQ(respond().size(), 10U);
  request(session, 1, 0);
  EXPECT_EQ(respond(), std::vector{7});
  request(session, 2, 2);
  for (const std::int32_t index : {9, 7, 99}) session.activate("", {}, index);
  session.activate("another", {}, 3);
  EXPECT_EQ(respond(), (std::vector{0, 1, 7, 9}));
  request(session, 3, 0);
  session.activate_all();
  EXPECT_EQ(respond().size(), 10U);
  request(session, 4, 0);
  EXPECT_EQ(respond(), std::vector{7});
}

TEST_F(KafkaFetchState, AQuietPartitionThatChangesBeforeTheWaitBeginsStillWakesIt) {
  QuietPartitions quiet;
  FetchPartition partition{.fetch_offset = 7};
  quiet.begin(now_);
  ASSERT_TRUE(quiet.add(PartitionId{1}, partition, memory_));
  EXPECT_FALSE(quiet.add(PartitionId{100}, partition, memory_));
  quiet.watch(topics_, nullptr);
  quiet.begin(now_);
  EXPECT_TRUE(quiet.fill(PartitionId{1}, partition));
  EXPECT_EQ(partition.high_watermark, 7);

  topics_.waiting.front()();
  bool is_woken = false;
  quiet.wait([&] { is_woken = true; });
  EXPECT_TRUE(is_woken);
  EXPECT_EQ(quiet.begin(now_), std::vector{PartitionId{1}});
  EXPECT_FALSE(quiet.fill(PartitionId{1}, partition));
  EXPECT_EQ(quiet.begin(now_ + 1s), std::nullopt);
}

TEST_F(KafkaFetchState, ManyQuietPartitionsAreWatchedInStepsAndAChangeInBetweenWakesTheFetch) {
  constexpr std::uint32_t blocks = 600;
  transport::Semaphore memory{limits::fetch_cache_bytes_max};
  QuietPartitions quiet;
  const FetchPartition partition{.fetch_offset = 7};
  quiet.begin(now_);
  ASSERT_TRUE(quiet.add(PartitionId{1}, partition, memory));
  quiet.watch(topics_, nullptr);

  quiet.begin(now_);
  for (std::uint32_t block = 0; block < blocks; ++block)
    ASSERT_TRUE(quiet.add(PartitionId{block * QuietPartitions::block_partitions + 2}, partition, memory));
  quiet.watch(topics_, nullptr);
  EXPECT_LT(topics_.waiting.size(), blocks / 2);
  topics_.waiting.front()();
  while (quiet.has_unwatched()) quiet.watch(topics_, nullptr);
  EXPECT_EQ(topics_.waiting.size(), blocks);
  bool is_woken = false;
  quiet.wait([&] { is_woken = true; });
  EXPECT_TRUE(is_woken);
}

TEST_F(KafkaFetchState, WhatWasReadAheadServesOnlyTheOffsetsThatWereGuessed) {
  read_ahead();
  guess_[0].offset = 5;
  const auto read = ahead_.take(guess_).value();
  ASSERT_EQ(read.batches.size(), 1U);
  EXPECT_EQ(read.batches[0].part, PartitionId{2});
  EXPECT_EQ(read.partitions[0].next, 5U);
  EXPECT_FALSE(ahead_.is_worthwhile());
}

TEST_F(KafkaFetchState, WhatWasReadAheadIsReleasedIfNobodyComesForIt) {
  read_ahead();
  EXPECT_FALSE(memory_.try_acquire(1));
  io_.run();
  EXPECT_TRUE(memory_.try_acquire(1));
  EXPECT_FALSE(ahead_.take(guess_));
}

TEST(KafkaFetchPacing, LimitsAConsumerThatGainsAndMoreSoBesideProducers) {
  FetchPacing pacing;
  FetchPacing::Clock::time_point now;
  const auto limit_after = [&](std::chrono::milliseconds passed, Index decided, std::uint64_t lag) {
    pacing.on_response(now += passed, decided, lag);
    return pacing.bytes_max();
  };
  EXPECT_EQ(limit_after(1ms, 7, 900), FetchPacing::unlimited);
  EXPECT_EQ(limit_after(1ms, 7, 800), FetchPacing::idle_log_bytes_min) << "nobody writes";
  EXPECT_EQ(limit_after(1ms, 8, 700), FetchPacing::bytes_min);
  EXPECT_EQ(limit_after(20ms, 8, 600), 5 * FetchPacing::bytes_min) << "the consumer is far away";
  EXPECT_EQ(limit_after(1ms, 9, 600), FetchPacing::unlimited) << "the producers are as fast";
  EXPECT_EQ(limit_after(999ms, 9, 550), 999 * FetchPacing::bytes_per_ms);
  EXPECT_EQ(limit_after(1ms, 9, 500), FetchPacing::idle_log_bytes_min) << "the producers have stopped";
  EXPECT_EQ(limit_after(1ms, 10, 0), FetchPacing::unlimited) << "the consumer has caught up";
}

}  // namespace
}  // namespace bellwether::kafka::fetch_state_test
