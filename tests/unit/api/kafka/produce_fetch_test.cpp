// What a healthy cluster cannot be made to show at will: a leader that is deposed without knowing, damage, and refusals in a row.
#include <gtest/gtest.h>

#include "fixture.hpp"
#include "records/fields.hpp"

namespace bellwether::kafka::produce_fetch_test {
namespace {

class KafkaProduceFetch : public KafkaFixture {
 protected:
  void SetUp() override { connect(); }

  void fetch(std::int64_t offset, std::int32_t wait_ms = 0, const std::string& log = "messages") {
    send(1, 6,
         on_wire(-1, wait_ms, 1, 1000, std::int8_t{0}) + part_of_log(log) + on_wire(offset, offset, 1000));
  }
  Code error_of_fetch() { return receive_error(4); }

  // Returns a batch of one message from producer 7.
  static Bytes numbered(std::int32_t sequence, std::int16_t epoch = 0) {
    std::string batch(batch_of("a").text());
    batch.replace(43, 14, on_wire(std::int64_t{7}, epoch, sequence));
    batch.replace(
        17, 4,
        on_wire(static_cast<std::int32_t>(records::crc32c(std::as_bytes(std::span(batch)).subspan(21)))));
    return Bytes::of(batch);
  }
  Code produce_numbered(std::int32_t sequence, std::int16_t epoch = 0) {
    send(produce_key, 4, produce(numbered(sequence, epoch)));
    run_until([&] { return !node_.topic.appends.empty() || client_.available() > 0; });
    if (!node_.topic.appends.empty()) answer(node_.topic.appends, Appended{0});
    return receive_error();
  }
};

TEST_F(KafkaProduceFetch, OnlyWhatIsCertainlyNotStoredGetsAnErrorThatSaysSo) {
  for (const auto& [cause, code] : {std::pair{ErrorCode::not_leader, Code::not_leader_or_follower},
                                    {ErrorCode::retry, Code::not_leader_or_follower},
                                    {ErrorCode::no_majority, Code::not_enough_replicas},
                                    {ErrorCode::version, Code::not_enough_replicas},
                                    {ErrorCode::disk_full, Code::kafka_storage_error},
                                    {ErrorCode::unknown, Code::request_timed_out}}) {
    send(produce_key, 4, produce(batch_of("a")));
    answer(node_.topic.appends, error_of(cause));
    EXPECT_EQ(receive_error(), code);
  }
}

TEST_F(KafkaProduceFetch, WhatFollowsARefusedBatchIsRefusedLikeItUntilItComesAgain) {
  node_.topic.leader = NodeId{2};
  EXPECT_EQ(produce_numbered(0), Code::not_leader_or_follower);
  node_.topic.leader = NodeId{1};
  EXPECT_EQ(produce_numbered(1), Code::not_leader_or_follower);
  EXPECT_EQ(produce_numbered(2), Code::not_leader_or_follower);
  EXPECT_TRUE(node_.topic.batches.empty());
  for (const std::int32_t sequence : {0, 1, 2, 3}) EXPECT_EQ(produce_numbered(sequence), Code::none);
}

TEST_F(KafkaProduceFetch, AProducerIsNotRefusedForEverIfAnotherMemberHasStoredItsBatch) {
  node_.topic.leader = NodeId{2};
  EXPECT_EQ(produce_numbered(0), Code::not_leader_or_follower);
  node_.topic.leader = NodeId{1};
  EXPECT_EQ(produce_numbered(1), Code::not_leader_or_follower);
  EXPECT_EQ(produce_numbered(1), Code::none);
}

TEST_F(KafkaProduceFetch, ALateRefusalDoesNotHideAnEarlyOneOfALaterBatch) {
  for (const std::int32_t sequence : {0x7fff'ffff, 0}) send(produce_key, 4, produce(numbered(sequence)));
  run_until([&] { return node_.topic.appends.size() == 2; });
  node_.topic.appends[1](error_of(ErrorCode::busy));
  node_.topic.appends[0](error_of(ErrorCode::retry));
  node_.topic.appends.clear();
  EXPECT_EQ(receive_error(), Code::not_leader_or_follower);
  EXPECT_EQ(receive_error(), Code::not_enough_replicas);
  EXPECT_EQ(produce_numbered(1), Code::not_enough_replicas);
  EXPECT_EQ(produce_numbered(0, 1), Code::none);
}

TEST_F(KafkaProduceFetch, ALeaderThatNoMajorityConfirmsMakesNoClientGiveUpItsPlace) {
  fetch(5);
  answer(node_.topic.confirmations, error_of(ErrorCode::no_majority));
  EXPECT_EQ(error_of_fetch(), Code::not_leader_or_follower);

  fetch(0, 0, "absent");
  answer(node_.topic.confirmations, error_of(ErrorCode::no_majority));
  EXPECT_EQ(error_of_fetch(), Code::not_leader_or_follower);

  send(2, 1, on_wire(-1) + part_of_log("messages") + on_wire(std::int64_t{-1}));
  answer(node_.topic.confirmations, error_of(ErrorCode::no_majority));
  EXPECT_EQ(receive_error(), Code::not_leader_or_follower);

  send(produce_key, 4, produce(batch_of("a"), -1, "absent"));
  answer(node_.topic.confirmations, error_of(ErrorCode::no_majority));
  EXPECT_EQ(receive_error(), Code::not_leader_or_follower);
}

TEST_F(KafkaProduceFetch, AnOffsetIsJudgedAgainBehindTheConfirmation) {
  fetch(5);
  run_until([&] { return !node_.topic.confirmations.empty(); });
  node_.topic.next = 5;
  answer(node_.topic.confirmations, Done{});
  EXPECT_EQ(error_of_fetch(), Code::none);

  fetch(6);
  answer(node_.topic.confirmations, Done{});
  EXPECT_EQ(error_of_fetch(), Code::offset_out_of_range);
}

TEST_F(KafkaProduceFetch, WhatCannotBeReadAtTheMomentIsError56UntilItCanBe) {
  node_.topic.next = 5;
  node_.topic.fault = service::ReadError::unreadable;
  fetch(2, 10);
  EXPECT_EQ(error_of_fetch(), Code::kafka_storage_error);
  node_.topic.fault = service::ReadError::none;
  node_.topic.groups = {{.offset = 2, .count = 1, .is_record_batch = true, .bytes = batch_of("repaired")}};
  fetch(2, 10);
  Wire io = receive();
  EXPECT_TRUE(io.rest().text().ends_with(batch_of("repaired").text().substr(records::at::format)));
}

TEST_F(KafkaProduceFetch, AFetchThatGetsNoMemoryInTimeIsEmptyAndTheNextOneKeepsItsPlace) {
  node_.topic.next = 1;
  const auto place_of_next_fetch = [this] {
    fetch(0);
    EXPECT_EQ(error_of_fetch(), Code::none);
    return node_.topic.last_limits.waits_since.value();
  };
  const auto place = place_of_next_fetch();
  EXPECT_EQ(node_.topic.last_limits.wait_until, place + limits::fetch_memory_timeout);
  node_.topic.groups = {{.count = 1, .is_record_batch = true, .bytes = batch_of("a")}};
  EXPECT_EQ(place_of_next_fetch(), place);
  EXPECT_GT(place_of_next_fetch(), place);
}

TEST_F(KafkaProduceFetch, AFetchWaitsNoLongerWhenItsMemberStopsOrLosesTheLead) {
  fetch(0, 1'000'000);
  run_until([&] { return node_.topic.waits == 1; });
  node_.topic.leader = nobody;
  node_.topic.on_leadership();
  EXPECT_EQ(error_of_fetch(), Code::not_leader_or_follower);

  node_.topic.leader = NodeId{1};
  fetch(0, 1'000'000);
  run_until([&] { return node_.topic.waits == 2; });
  server_->stop();
  EXPECT_EQ(error_of_fetch(), Code::none);
}

}  // namespace
}  // namespace bellwether::kafka::produce_fetch_test
