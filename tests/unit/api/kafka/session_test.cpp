#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/kafka/api_table.hpp"
#include "fixture.hpp"

namespace bellwether::kafka::session_test {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;

using KafkaSession = KafkaFixture;

TEST_F(KafkaSession, AnswersInTheOrderOfTheRequests) {
  connect();
  send(produce_key, 3, produce(batch_of("a")));
  send(produce_key, 3, produce(batch_of("b")));
  run_until([&] { return node_.topic.appends.size() == 2; });
  node_.topic.appends[1](error_of(ErrorCode::no_majority));
  node_.topic.appends[0](Appended{0});
  EXPECT_EQ(receive_error(), Code::none);
  EXPECT_EQ(receive_error(), Code::not_enough_replicas);
}

TEST_F(KafkaSession, ASmallBatchDoesNotOvertakeOneThatAWorkerChecks) {
  connect();
  const Bytes large = batch_of(std::string(70'000, 'x'));
  send(produce_key, 3, produce(large));
  send(produce_key, 3, produce(batch_of("small")));
  run_until([&] { return !node_.work.jobs.empty(); });
  io_.poll();
  EXPECT_TRUE(node_.topic.batches.empty());
  node_.work.do_next();
  run_until([&] { return node_.topic.batches.size() == 2; });
  EXPECT_TRUE(node_.topic.batches[0].bytes.text() == large.text());
}

TEST_F(KafkaSession, ACompressedBatchIsCheckedByAWorkerAndNotOvertaken) {
  connect();
  std::string both = request(produce_key, 3, produce(false_zstd_batch()));
  both += request(produce_key, 3, produce(batch_of("small")));
  send_bytes(both);
  run_until([&] { return !node_.work.jobs.empty(); });
  io_.poll();
  EXPECT_TRUE(node_.topic.batches.empty());
  node_.work.do_next();
  answer(node_.topic.appends, Appended{0});
  EXPECT_EQ(receive_error(), Code::invalid_record);
  EXPECT_EQ(receive_error(), Code::none);
  EXPECT_EQ(node_.topic.batches.size(), 1U);
}

TEST_F(KafkaSession, FourCompressedRequestsAreCheckedAtOnceAndAppendedInOrder) {
  connect();
  const std::string values = "abcde";
  std::string all;
  for (const char value : values) {
    all += request(produce_key, 3,
                   on_wire(std::optional<std::string>(), std::int16_t{-1}, 0, 1, std::string("messages"), 2,
                           0, batch_of({value}), 0, false_zstd_batch()));
  }
  send_bytes(all);
  run_until([&] { return node_.work.jobs.size() >= 4; });
  io_.poll();
  ASSERT_EQ(node_.work.jobs.size(), 4U);
  std::ranges::reverse(node_.work.jobs);
  run_until([&] {
    if (!node_.work.jobs.empty()) node_.work.do_next();
    return node_.topic.batches.size() == values.size();
  });
  for (std::size_t at = 0; at < values.size(); ++at)
    EXPECT_EQ(node_.topic.batches[at].bytes.text(), batch_of({values[at]}).text());
}

// A consumer that took more than 30 s to process its records was disconnected.
TEST_F(KafkaSession, AConsumerMayLeaveItsResponseUnreadForLongerThanOtherClients) {
  connect({.write_within = std::chrono::milliseconds(4)});
  node_.topic.next = 1;
  node_.topic.groups = {
      {.count = 1, .is_record_batch = true, .bytes = batch_of(std::string(8'000'000, 'x'))}};
  send(1, 4, on_wire(-1, 0, 1, 1, std::int8_t{0}) + part_of_log("messages") + on_wire(std::int64_t{0}, 1));
  run_until([&] { return node_.calls_answered == 1; });
  io_.run_for(std::chrono::milliseconds(50));
  run_until([&] { return is_closed() || input_.size() > 8'000'000; });
  EXPECT_GT(input_.size(), 8'000'000U);
}

// The log counts only the bytes of a batch, but a slice keeps its whole request in memory.
TEST_F(KafkaSession, OnlyABatchThatIsASmallShareOfItsRequestIsCopied) {
  connect();
  std::string three =
      on_wire(std::optional<std::string>(), std::int16_t{-1}, 0, 1, std::string("messages"), 3);
  for (const std::size_t bytes : {20'000U, 20'000U, 10'000U})
    three += on_wire(0, batch_of(std::string(bytes, 'x')));
  send(produce_key, 3, three);
  run_until([&] { return node_.topic.batches.size() == 3; });
  // The number of a part and the length of its batch stand between two batches.
  const auto follows_in_request = [&](std::size_t at) {
    const Bytes& before = node_.topic.batches[at - 1].bytes;
    return node_.topic.batches[at].bytes.data() == before.data() + before.size() + 8;
  };
  EXPECT_TRUE(follows_in_request(1));
  EXPECT_FALSE(follows_in_request(2));
}

TEST_F(KafkaSession, ARequestDoesNotOvertakeOneThatIsAppendedInTurns) {
  connect();
  std::string many =
      on_wire(std::optional<std::string>(), std::int16_t{-1}, 0, 1, std::string("messages"), 600);
  for (int partition = 0; partition < 600; ++partition) many += on_wire(0, batch_of("a"));
  std::string both = request(produce_key, 3, many);
  both += request(produce_key, 3, produce(batch_of("last")));
  send_bytes(both);
  run_until([&] { return node_.topic.batches.size() == 601; });
  EXPECT_EQ(node_.topic.batches.back().bytes.text(), batch_of("last").text());
}

TEST_F(KafkaSession, StoresWhatAClientHasSentWithoutWaitingBeforeItClosed) {
  connect();
  send(produce_key, 3, produce(batch_of(std::string(70'000, 'x')), 0));
  send(produce_key, 3, produce(batch_of("small"), 0));
  client_.shutdown(asio::ip::tcp::socket::shutdown_send);
  run_until([&] { return !node_.work.jobs.empty(); });
  io_.poll();
  node_.work.do_next();
  answer(node_.topic.appends, Appended{0});
  answer(node_.topic.appends, Appended{1});
  run_until([&] { return is_closed(); });
  EXPECT_EQ(input_, "");
  run_until([&] { return memory_->held_bytes() == 0; });
}

TEST_F(KafkaSession, ANodeThatIsNoMemberTellsOnlyItsVersions) {
  node_.is_member = false;
  connect();
  send(api_versions_key, 0, "");
  send(produce_key, 3, produce(batch_of("a")));
  receive();
  run_until([&] { return is_closed(); });
  EXPECT_EQ(input_, "");
}

TEST_F(KafkaSession, NamesAnUnknownCallInTheLogAndCloses) {
  connect();
  send(999, 1, "");
  run_until([&] { return is_closed(); });
  EXPECT_THAT(node_.warnings,
              ElementsAre(HasSubstr("client \"test\" at 127.0.0.1 asks for version 1 of call 999")));
}

TEST_F(KafkaSession, GivesWayWhenClientsHoldTooMuch) {
  connect({.clients_bytes_max = 100'000});
  send_bytes(on_wire(200'000) + std::string(20'000, 'x'));
  run_until([&] { return is_closed(); });
  EXPECT_EQ(memory_->held_bytes(), 0U);
}

TEST_F(KafkaSession, ClosesWhenARequestStaysUnfinished) {
  connect({.packet_within = 20ms});
  send_bytes(on_wire(100) + "begin");
  run_until([&] { return is_closed(); });
  EXPECT_EQ(input_, "");
}

TEST_F(KafkaSession, ClosesWhenAStrangerDoesNotLogIn) {
  connect({.first_byte_within = 20ms}, {transport::Standing::Kind::stranger});
  run_until([&] { return is_closed(); });
  EXPECT_EQ(input_, "");
}

TEST_F(KafkaSession, AQuietConnectionOutlastsThoseOfOtherSpeeches) {
  static_assert(limits::idle_timeout > 9min);
  connect({.first_byte_within = 20ms, .idle_within = 20ms});
  const auto end = std::chrono::steady_clock::now() + 100ms;
  run_until([&] { return std::chrono::steady_clock::now() > end; });
  send(api_versions_key, 0, "");
  EXPECT_EQ(receive().error(), "");
}

}  // namespace
}  // namespace bellwether::kafka::session_test
