// A member that was catching up once told producers an old number of partitions, so that keys went to the wrong one (KA2).
#include <gtest/gtest.h>

#include "fixture.hpp"

namespace bellwether::kafka::stale_member_test {
namespace {

using namespace std::chrono_literals;

class KafkaStaleMember : public KafkaFixture {
 protected:
  void SetUp() override { connect(); }

  void ask_for_metadata() { send(3, 0, on_wire(1, std::string("messages"))); }
  void expect_topic(Code error, std::int32_t partitions) {
    const std::string front = on_wire(0, 1, error, std::string("messages"), partitions);
    EXPECT_EQ(receive().rest().text().substr(0, front.size()), front);
  }
  void fail_confirmation() { answer(node_.topic.confirmations, error_of(ErrorCode::no_leader)); }
  void expect_closed_without_response() {
    run_until([&] { return is_closed(); });
    EXPECT_EQ(input_, "");
  }
  void cut_off(std::chrono::seconds ago) {
    node_.topic.leader = nobody;
    node_.topic.cut_off_since = std::chrono::steady_clock::now() - ago;
  }
};

TEST_F(KafkaStaleMember, ANewClientGetsAnErrorInsteadOfPartitionsAndIsSentAway) {
  ask_for_metadata();
  fail_confirmation();
  expect_topic(Code::leader_not_available, 0);
  expect_closed_without_response();
}

// After a null name, Java consumers with a pattern never asked for metadata again.
TEST_F(KafkaStaleMember, AnErrorForATopicIdHasAnEmptyName) {
  const std::string id(16, 'x');
  send(3, 12, on_wire(std::int8_t{0}, std::int8_t{2}) + id + std::string(5, '\0'));
  fail_confirmation();
  EXPECT_NE(receive().rest().text().find(on_wire(Code::leader_not_available, std::int8_t{1}) + id),
            std::string::npos);
}

TEST_F(KafkaStaleMember, ARunningClientKeepsWhatItKnows) {
  ask_for_metadata();
  answer(node_.topic.confirmations, Done{});
  expect_topic(Code::none, 1);
  ask_for_metadata();
  fail_confirmation();
  expect_closed_without_response();
}

TEST_F(KafkaStaleMember, NoListOfAllTopicsIsGiven) {
  send(3, 0, on_wire(0));
  fail_confirmation();
  expect_closed_without_response();
}

TEST_F(KafkaStaleMember, DescribeConfigsIsLeftToAnotherMember) {
  send(32, 0, on_wire(1, std::int8_t{2}, std::string("messages"), -1));
  fail_confirmation();
  expect_closed_without_response();
}

TEST_F(KafkaStaleMember, ALeaderThatIsCutOffClosesConnectionsWithBatchesInFlight) {
  send(produce_key, 4, produce(batch_of("a")));
  send(produce_key, 4, produce(batch_of("b")));
  run_until([&] { return node_.topic.appends.size() == 2; });
  node_.topic.appends[1](error_of(ErrorCode::no_majority));
  cut_off(1s);
  node_.topic.on_leadership();
  expect_closed_without_response();
}

TEST_F(KafkaStaleMember, OneThatWasJustCutOffMakesNoConsumerRebalance) {
  cut_off(1s);
  ask_for_metadata();
  expect_closed_without_response();
}

TEST_F(KafkaStaleMember, OneThatWasCutOffLongAgoTellsWhereToAsk) {
  cut_off(60s);
  ask_for_metadata();
  expect_topic(Code::leader_not_available, 0);
}

}  // namespace
}  // namespace bellwether::kafka::stale_member_test
