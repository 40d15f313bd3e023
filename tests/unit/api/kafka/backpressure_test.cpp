// A busy leader once refused a batch and stored the next one of the same connection, which reordered the partition (KA14).
#include <gtest/gtest.h>

#include "fixture.hpp"
#include "transport/admission.hpp"

namespace bellwether::kafka::backpressure_test {
namespace {

class KafkaBackpressure : public KafkaFixture {
 protected:
  void SetUp() override { connect(); }

  void send_together(const std::string& first, const std::string& second) {
    std::string both = request(produce_key, 4, produce(batch_of(first)));
    both += request(produce_key, 4, produce(batch_of(second)));
    send_bytes(both);
  }

  void refuse_two_in_flight(ErrorCode cause) {
    send_together("a", "b");
    run_until([&] { return node_.topic.appends.size() == 2; });
    for (int count = 0; count < 2; ++count) {
      answer(node_.topic.appends, error_of(cause));
      EXPECT_NE(receive_error(), Code::none);
    }
    node_.topic.batches.clear();
  }
};

TEST_F(KafkaBackpressure, ABatchWaitsForCapacityAndTheNextOneWaitsForIt) {
  node_.topic.has_capacity = false;
  send_together("a", "b");
  run_until([&] { return !node_.topic.waiting.empty(); });
  node_.topic.has_capacity = true;
  io_.poll();
  EXPECT_TRUE(node_.topic.batches.empty());
  std::exchange(node_.topic.waiting, {}).front()();
  run_until([&] { return node_.topic.batches.size() == 2; });
  EXPECT_EQ(node_.topic.batches[0].bytes.text(), batch_of("a").text());
}

TEST_F(KafkaBackpressure, ANonIdempotentBatchDoesNotOvertakeARefusedOne) {
  refuse_two_in_flight(ErrorCode::retry);
  send(produce_key, 4, produce(batch_of("c")));
  EXPECT_EQ(receive_error(), Code::not_leader_or_follower);
  run_until([&] { return is_closed(); });
  EXPECT_TRUE(node_.topic.batches.empty());
}

TEST_F(KafkaBackpressure, TheConnectionStaysWhileTheDiskIsFull) {
  node_.topic.is_full = true;
  refuse_two_in_flight(ErrorCode::disk_full);
  for (int count = 0; count < 2; ++count) {
    send(produce_key, 4, produce(batch_of("a")));
    EXPECT_EQ(receive_error(), Code::kafka_storage_error);
  }
  EXPECT_TRUE(node_.topic.batches.empty());
}

TEST_F(KafkaBackpressure, TheConnectionStaysWhileATopicsShareIsUsedUp) {
  node_.topic.lacks_share = true;
  refuse_two_in_flight(ErrorCode::disk_full);
  for (int count = 0; count < 2; ++count) {
    send(produce_key, 4, produce(batch_of("a")));
    EXPECT_EQ(receive_error(), Code::kafka_storage_error);
  }
  EXPECT_TRUE(node_.topic.batches.empty());
}

TEST_F(KafkaBackpressure, ABatchMayFollowOneThatItsClientGivesUp) {
  refuse_two_in_flight(ErrorCode::too_large);
  send(produce_key, 4, produce(batch_of("c")));
  answer(node_.topic.appends, Appended{0});
  EXPECT_EQ(receive_error(), Code::none);
}

TEST_F(KafkaBackpressure, ABatchDoesNotOvertakeOneThatAnEarlierLeadershipMayHaveLost) {
  send(produce_key, 4, produce(batch_of("a")));
  run_until([&] { return !node_.topic.appends.empty(); });
  node_.topic.epoch += 2;
  send(produce_key, 4, produce(batch_of("b")));
  run_until([&] { return node_.calls_answered == 1 || node_.topic.batches.size() > 1; });
  EXPECT_EQ(node_.topic.batches.size(), 1U);
}

class KafkaProduceAdmission : public testing::Test {
 protected:
  asio::io_context io_;
  transport::Admission admission_{io_.get_executor(), 100};
  std::string admitted_;
  transport::Admission::Share a_{admission_, [this] { admitted_ += 'a'; }};
  transport::Admission::Share b_{admission_, [this] { admitted_ += 'b'; }};
  transport::Admission::Share c_{admission_, [this] { admitted_ += 'c'; }};
};

TEST_F(KafkaProduceAdmission, AdmitsInTheOrderOfAskingOnceEarlierRequestsAreAnswered) {
  a_.request(1000);
  c_.request(100);
  b_.request(1);
  a_.update(1000, true);
  EXPECT_EQ(admitted_, "a");
  a_.update(0, false);
  EXPECT_EQ(admitted_, "ac");
  c_.update(0, true);
  EXPECT_EQ(admitted_, "acb");
}

TEST_F(KafkaProduceAdmission, AClientThatStopsInMidRequestHoldsNobodyUpForLong) {
  a_.request(100);
  b_.request(1);
  io_.run();
  EXPECT_EQ(admitted_, "ab");
  EXPECT_TRUE(a_.is_admitted());
}

TEST_F(KafkaProduceAdmission, EachStalledRequestLetsTwoOthersIn) {
  for (auto* share : {&a_, &b_, &c_}) share->request(100);
  io_.run_one();
  EXPECT_EQ(admitted_, "abc");
}

TEST_F(KafkaProduceAdmission, OverdueRequestsThatArriveTogetherAreHeldInTurn) {
  for (auto* share : {&a_, &b_, &c_}) share->request(100);
  io_.run_one();
  admitted_.clear();
  for (auto* share : {&c_, &a_, &b_}) share->hold_when_possible(100);
  EXPECT_EQ(admitted_, "c");
  a_.update(0, true);
  EXPECT_TRUE(b_.is_waiting());
  c_.update(0, true);
  EXPECT_EQ(admitted_, "cb");
  EXPECT_FALSE(b_.is_waiting());
}

// Three requests of 90 MiB were once read together, and one connection was closed for lack of memory.
TEST_F(KafkaProduceAdmission, AHugeRequestThatIsStillBeingReadHoldsUpOnlyOtherHugeOnes) {
  a_.request(limits::produce_bytes_max);
  b_.request(limits::produce_bytes_max);
  c_.request(1);
  io_.run_one();
  EXPECT_EQ(admitted_, "ac");
  a_.update(0, true);
  EXPECT_EQ(admitted_, "acb");
}

}  // namespace
}  // namespace bellwether::kafka::backpressure_test
