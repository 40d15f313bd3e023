// A follower reported its own end as the partition's, so a program that read to the end missed acknowledged messages (KA17).
#include <gtest/gtest.h>

#include "fixture.hpp"

namespace bellwether::kafka::follower_reads_test {
namespace {

// This node follows node 2, and is in the rack "near". A read returns at most ten messages.
struct FollowerTopics : FakeLogs {
  MemberState state_of(NodeId) const override { return {.rack = "near"}; }
  std::optional<service::PartitionBounds> span(PartitionId id) const override {
    return service::PartitionBounds{0, table.find(id)->next};
  }
  void read(std::vector<service::ReadPosition> partitions, const service::ReadLimits&, OnRead done) override {
    service::ReadResult read;
    for (const service::ReadPosition& from : partitions) {
      const Offset end = table.find(from.partition)->next;
      read.partitions.push_back({{}, {0, end}, std::min(from.offset + 10, end)});
    }
    done(std::move(read));
  }
};

struct Follower : FakeNode {
  service::TopicService* logs() override { return &topics; }
  FollowerTopics topics;
};

class KafkaFollowerReads : public KafkaFixture {
 protected:
  struct Outcome {
    std::int32_t partitions = 0;
    Code error = Code::unknown_server_error;
    std::int64_t high_watermark = -1;
    std::int32_t preferred_replica = -1;
  };

  void SetUp() override {
    topics_.leader = NodeId{2};
    ASSERT_TRUE(topics_.table.set({"orders", 40}, TopicId{100}));
    connect_to(follower_);
  }

  void commit(std::uint32_t count) {
    const PartitionId id = topics_.table.find("orders")->partitions.front();
    ASSERT_NE(topics_.table.place({.count = count, .part = id, .offset = topics_.table.find(id)->next}, true),
              nullptr);
  }

  void fetch(std::int64_t offset, std::int32_t partitions = 1) {
    std::string body = on_wire(-1, 1, 1, 1000, std::int8_t{0}, 0, -1, 1, std::string("orders"), partitions);
    for (std::int32_t index = 0; index < partitions; ++index)
      body += on_wire(index, -1, index == 0 ? offset : 0, std::int64_t{0}, 1000);
    send(1, 11, body + on_wire(0, std::string("near")));
  }

  // Returns what the response to Fetch says about the first partition.
  Outcome outcome() {
    Wire io = receive();
    io.constant(std::int64_t{0});
    io.constant(std::int16_t{0});
    io.constant(0);
    io.constant(std::string_view());
    Outcome first;
    io.field(first.partitions);
    io.constant(0);
    io.field(first.error);
    io.field(first.high_watermark);
    for (int skipped = 0; skipped < 5; ++skipped) io.constant(0);
    io.field(first.preferred_replica);
    return first;
  }

  // The confirmation brings so many messages that this node lacked.
  void confirm_with(std::uint32_t count) {
    run_until([&] { return !topics_.confirmations.empty(); });
    if (count > 0) commit(count);
    answer(topics_.confirmations, Done{});
  }

  Follower follower_;
  FollowerTopics& topics_ = follower_.topics;
};

TEST_F(KafkaFollowerReads, AConsumerAtTheEndIsToldTheConfirmedEnd) {
  fetch(0);
  confirm_with(3);
  EXPECT_EQ(outcome().high_watermark, 3);
}

TEST_F(KafkaFollowerReads, ABacklogIsConfirmedOnlyWhereItEnds) {
  commit(15);
  fetch(0);
  EXPECT_EQ(outcome().high_watermark, 15);
  EXPECT_TRUE(topics_.confirmations.empty());
  fetch(10);
  confirm_with(1);
  EXPECT_EQ(outcome().high_watermark, 16);
}

// One idle partition made each response of a replay wait for a round trip to the leader.
TEST_F(KafkaFollowerReads, ABacklogBesideAnIdlePartitionWaitsOnlyForSomeConfirmations) {
  // This is version 3 of ApiVersions, with the name and the version of the client's software.
  send(18, 3, std::string("\0\x0blibrdkafka\x07", 13) + "2.16.0" + '\0');
  receive();
  commit(100);
  fetch(0, 2);
  run_until([&] { return !topics_.confirmations.empty(); });
  const auto slow_until = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  run_until([&] { return std::chrono::steady_clock::now() >= slow_until; });
  confirm_with(0);
  EXPECT_EQ(outcome().partitions, 2);
  fetch(10, 2);
  EXPECT_EQ(outcome().partitions, 1);
  fetch(90, 2);
  confirm_with(0);
  EXPECT_EQ(outcome().partitions, 2);
}

TEST_F(KafkaFollowerReads, AQuietPartitionShowsWhatTheConfirmationHasBrought) {
  fetch(0, 40);
  confirm_with(0);
  EXPECT_EQ(outcome().high_watermark, 0);
  fetch(0, 40);
  confirm_with(1);
  EXPECT_EQ(outcome().high_watermark, 1);
}

TEST_F(KafkaFollowerReads, AFollowerThatIsNotConfirmedSendsTheConsumerToTheLeader) {
  fetch(0);
  answer(topics_.confirmations, error_of(ErrorCode::no_leader));
  const Outcome first = outcome();
  EXPECT_EQ(first.error, Code::none);
  EXPECT_EQ(first.high_watermark, -1);
  EXPECT_EQ(first.preferred_replica, 2);
}

}  // namespace
}  // namespace bellwether::kafka::follower_reads_test
