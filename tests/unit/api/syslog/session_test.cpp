// Sessions at a node that answers what the test says, with a plain socket as the sender.
#include "api/syslog/session.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <asio/buffer.hpp>
#include <asio/io_context.hpp>
#include <asio/write.hpp>
#include <functional>
#include <string>
#include <vector>

#include "api/syslog/server.hpp"
#include "fixture.hpp"

namespace bellwether::syslog::session_test {
namespace {

using asio::ip::tcp;
using std::chrono::milliseconds;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;

Packet error(ErrorCode code) {
  ErrorAnswer answer;
  answer.code = code;
  return answer;
}

class SyslogSession : public testing::Test {
 protected:
  tcp::socket connect() {
    tcp::socket client(io);
    tcp::acceptor acceptor(io, tcp::endpoint(asio::ip::address_v4::loopback(), 0));
    client.connect(acceptor.local_endpoint());
    sessions.push_back(server().make(acceptor.accept(), {}, memory));
    sessions.back()->place = std::make_shared<int>(0);
    places.push_back(sessions.back()->place);
    sessions.back()->start();
    return client;
  }
  Server& server() {
    if (!server_) {
      server_.emplace(service, io.get_executor(),
                      Settings{log, {}, limits, in_hand_max, senders_close_within, drained_within});
    }
    return *server_;
  }
  void TearDown() override {
    service.answers.clear();
    for (const auto& session : sessions) session->close();
    EXPECT_TRUE(run([&] {
      return std::ranges::all_of(sessions, [](const auto& session) { return session.use_count() == 1; });
    }));
  }
  void send(tcp::socket& client, std::string_view text) { asio::write(client, asio::buffer(text)); }
  bool run(const std::function<bool()>& condition) { return run_until(io, condition); }
  void drain() {
    transport::start_coroutine(io.get_executor(), server().drain(),
                               [this](const auto&) { is_drained = true; });
  }
  bool sees_end(tcp::socket& client) {
    client.non_blocking(true);
    return run([&] {
      char byte = 0;
      std::error_code error;
      client.read_some(asio::buffer(&byte, 1), error);
      return error == asio::error::eof;
    });
  }
  void run_for(milliseconds time) {
    io.restart();
    io.run_for(time);
  }
  bool wait_for_appends(std::size_t count) {
    return run([&] { return service.appended.size() >= count; });
  }
  bool is_closed(std::size_t session) {
    return run([&] { return places[session].expired(); });
  }

  FakeService service;
  std::string log;
  transport::ConnectionLimits limits;
  std::shared_ptr<transport::MemoryBudget> memory = std::make_shared<transport::MemoryBudget>(limits);
  std::size_t in_hand_max = 2;
  milliseconds senders_close_within = std::chrono::hours(1);
  milliseconds drained_within = std::chrono::hours(1);
  bool is_drained = false;
  asio::io_context io{1};
  std::optional<Server> server_;
  std::vector<std::shared_ptr<transport::Session>> sessions;
  std::vector<std::weak_ptr<void>> places;
};

TEST_F(SyslogSession, WhatComesTogetherIsOneAppendAndEachRecordAMessage) {
  service.answer = Appended{0, 1};
  auto client = connect();
  send(client, "<13>a\n<13>bc\n");
  ASSERT_TRUE(wait_for_appends(1));
  EXPECT_EQ(service.appended[0].count, 2U);
  EXPECT_EQ(service.appended[0].messages.text(), std::string("\5\0\0\0<13>a\6\0\0\0<13>bc", 19));
  EXPECT_EQ(service.appended[0].producer, no_producer);
}

TEST_F(SyslogSession, RecordsGoToTheLogThatTheServerWasGiven) {
  log = "machines";
  service.answer = Appended{0, 1};
  auto client = connect();
  send(client, "<13>a\n");
  ASSERT_TRUE(wait_for_appends(1));
  EXPECT_EQ(service.appended[0].to.log, "machines");
}

TEST_F(SyslogSession, NothingMoreIsReadUntilItIsStored) {
  auto client = connect();
  send(client, "<13>a\n");
  ASSERT_TRUE(wait_for_appends(1));
  send(client, "<13>b\n");
  run_for(milliseconds(50));
  EXPECT_EQ(service.appended.size(), 1U);
  service.answer_next(Appended{0, 1});
  ASSERT_TRUE(wait_for_appends(2));
}

TEST_F(SyslogSession, WhatCouldNotBeStoredIsTriedAgainAsItWas) {
  auto client = connect();
  send(client, "<13>a\n");
  for (const auto code : {ErrorCode::no_leader, ErrorCode::disk_full, ErrorCode::unknown}) {
    ASSERT_TRUE(run([&] { return !service.answers.empty(); }));
    service.answer_next(error(code));
  }
  ASSERT_TRUE(wait_for_appends(4));
  for (const auto& request : service.appended)
    EXPECT_EQ(request.messages.text(), service.appended[0].messages.text());
  EXPECT_EQ(service.refused, (std::vector{ErrorCode::no_leader, ErrorCode::disk_full, ErrorCode::unknown}));
}

TEST_F(SyslogSession, WhatItsSenderSentBeforeItClosedIsStoredAndThenItIsOver) {
  auto client = connect();
  send(client, "<13>a\n<13>the last one has no end");
  client.close();
  ASSERT_TRUE(wait_for_appends(1));
  service.answer = Appended{0, 1};
  service.answer_next(Appended{0, 1});
  ASSERT_TRUE(is_closed(0));
  const auto& last = service.appended.back();
  EXPECT_NE(last.messages.text().find("no end"), std::string_view::npos);
}

TEST_F(SyslogSession, ARecordThatDoesNotComeToItsEndIsStoredAndClosesItAndAnIdleConnectionStays) {
  service.answer = Appended{0, 1};
  limits.packet_within = milliseconds(50);
  limits.idle_within = milliseconds(50);
  auto idle = connect();
  auto slow = connect();
  send(slow, "<13>and then");
  ASSERT_TRUE(is_closed(1));
  run_for(milliseconds(100));
  EXPECT_FALSE(places[0].expired());
  EXPECT_EQ(service.refused, std::vector{ErrorCode::bad_packet});
  ASSERT_EQ(service.appended.size(), 1U);
  EXPECT_EQ(service.appended[0].messages.text(), std::string("\14\0\0\0<13>and then", 16));
}

// A leader that was missing for longer than a record may take cost the second half of a record.
TEST_F(SyslogSession, TheTimeInWhichNothingIsReadIsNotTheSenders) {
  limits.packet_within = milliseconds(300);
  auto client = connect();
  send(client, "<13>a\n<13>b");
  ASSERT_TRUE(wait_for_appends(1));
  run_for(milliseconds(400));
  service.answer_next(Appended{0, 1});
  send(client, "c\n");
  ASSERT_TRUE(wait_for_appends(2));
  EXPECT_EQ(service.appended[1].messages.text(), std::string("\6\0\0\0<13>bc", 10));
  EXPECT_TRUE(service.refused.empty());
}

TEST_F(SyslogSession, WhatIsRefusedIsToldToTheOperatorOnceForAllConnectionsOfItsSender) {
  ErrorAnswer full;
  full.code = ErrorCode::disk_full;
  full.message = "there is no room";
  auto first = connect();
  auto second = connect();
  for (auto* client : {&first, &second}) {
    send(*client, "<13>a\n");
    ASSERT_TRUE(run([&] { return !service.answers.empty(); }));
    service.answer_next(full);
  }
  ASSERT_TRUE(run([&] { return service.refused.size() == 2; }));
  ASSERT_EQ(service.warnings.size(), 1U);
  EXPECT_TRUE(service.warnings[0].starts_with("syslog from 127.0.0.1: there is no room; "))
      << service.warnings[0];
}

TEST_F(SyslogSession, OnlySoManyHoldSomethingAndTheOthersHaveTheirTurn) {
  std::vector<tcp::socket> clients;
  for (int i = 0; i < 5; ++i) clients.push_back(connect());
  for (auto& client : clients) send(client, "<13>a\n");
  ASSERT_TRUE(wait_for_appends(2));
  run_for(milliseconds(50));
  EXPECT_EQ(service.appended.size(), 2U);
  sessions.back()->close();  // while it waits, maybe
  service.answer = Appended{0, 1};
  while (!service.answers.empty()) service.answer_next(Appended{0, 1});
  ASSERT_TRUE(wait_for_appends(4));
}

// A rolling restart once stored a fifth of the records whose senders had already finished.
TEST_F(SyslogSession, ADrainAsksTheSendersToCloseAndStoresWhatTheySendUntilThen) {
  service.answer = Appended{0, 1};
  auto client = connect();
  send(client, "<13>a\n");
  drain();
  ASSERT_TRUE(sees_end(client));
  auto late = connect();
  ASSERT_TRUE(sees_end(late));
  send(client, "<13>b\n");
  client.close();
  ASSERT_TRUE(is_closed(0));
  EXPECT_FALSE(is_drained);
  send(late, "<13>c\n");
  late.close();
  ASSERT_TRUE(run([&] { return is_drained; }));
  EXPECT_THAT(service.records(), ElementsAre("<13>a", "<13>b", "<13>c"));
  EXPECT_THAT(service.refused, ElementsAre());
  EXPECT_THAT(service.warnings, ElementsAre());
}

TEST_F(SyslogSession, ADrainStopsReadingASenderThatNeverClosesAndStoresWhatHasArrived) {
  senders_close_within = milliseconds(0);
  auto client = connect();
  send(client, "<13>a\n");
  ASSERT_TRUE(wait_for_appends(1));
  send(client, "<13>b\n<13>unfinished");
  drain();
  ASSERT_TRUE(run([&] { return !service.warnings.empty(); }));
  service.answer = Appended{0, 1};
  service.answer_next(Appended{0, 1});
  ASSERT_TRUE(run([&] { return is_drained; }));
  EXPECT_THAT(service.records(), ElementsAre("<13>a", "<13>b", "<13>unfinished"));
  EXPECT_THAT(service.warnings, ElementsAre(HasSubstr("still open, such as one from 127.0.0.1")));
  // syslog-ng with TLS ignores the end of the stream, and once lost the record that it wrote after each restart.
  std::error_code next_write;
  client.write_some(asio::buffer("<13>c\n"), next_write);
  EXPECT_TRUE(next_write);
}

TEST_F(SyslogSession, ADrainThatCannotStoreEndsAndSaysWhatItDropsAndWhy) {
  senders_close_within = drained_within = milliseconds(0);
  ErrorAnswer no_leader;
  no_leader.code = ErrorCode::no_leader;
  no_leader.message = "nobody leads";
  auto client = connect();
  send(client, "<13>a\n<13>b\n");
  ASSERT_TRUE(wait_for_appends(1));
  service.answer_next(no_leader);
  ASSERT_TRUE(wait_for_appends(2));
  send(client, "<13>c\n");
  drain();
  ASSERT_TRUE(run([&] { return is_drained; }));
  EXPECT_THAT(service.refused, ElementsAre(ErrorCode::no_leader, ErrorCode::leaving));
  EXPECT_THAT(service.warnings.back(), AllOf(HasSubstr("2 received records and about 6 unread bytes"),
                                             HasSubstr("127.0.0.1: nobody leads")));
}

TEST_F(SyslogSession, AStoppedServerReportsTheSenderThatComesTooLate) {
  server().stop();
  tcp::acceptor acceptor(io, tcp::endpoint(asio::ip::address_v4::loopback(), 0));
  tcp::socket client(io);
  client.connect(acceptor.local_endpoint());
  send(client, "<13>a\n");
  server().make(acceptor.accept(), {}, memory)->start();
  EXPECT_THAT(service.refused, ElementsAre(ErrorCode::leaving));
  EXPECT_THAT(service.warnings, ElementsAre(HasSubstr("this node is stopping")));
}

TEST_F(SyslogSession, ClosingAConnectionIsReportedOnlyIfRecordsAreLost) {
  auto idle = connect();
  auto evicted = connect();
  auto revoked = connect();
  send(evicted, "<13>a\n");
  ASSERT_TRUE(wait_for_appends(1));
  service.answer_next(error(ErrorCode::busy));
  ASSERT_TRUE(wait_for_appends(2));
  send(revoked, "<13>b\n");
  sessions[0]->close();
  sessions[1]->close();
  sessions[2]->dismiss();
  EXPECT_THAT(service.refused, ElementsAre(ErrorCode::busy, ErrorCode::busy, ErrorCode::refused));
  EXPECT_THAT(service.warnings, ElementsAre(HasSubstr("retried"), HasSubstr("connection limit"),
                                            HasSubstr("no longer accepted")));
}

TEST_F(SyslogSession, AnUnfinishedRecordCountsAsMemoryForClientsAndTheStalestGivesWay) {
  limits.clients_bytes_max = 50'000;
  memory = std::make_shared<transport::MemoryBudget>(limits);
  service.answer = Appended{};
  const std::string beginning(30'000, 'x');
  auto stalled = connect();
  send(stalled, beginning);
  ASSERT_TRUE(run([&] { return memory->held_bytes() >= beginning.size(); }));
  auto active = connect();
  send(active, beginning);
  EXPECT_TRUE(is_closed(0));
  EXPECT_THAT(service.warnings, ElementsAre(HasSubstr("memory for clients")));
  send(active, "\n");
  ASSERT_TRUE(wait_for_appends(1));
  EXPECT_THAT(service.records(), ElementsAre(beginning));
  EXPECT_EQ(memory->held_bytes(), 0U);
}

}  // namespace
}  // namespace bellwether::syslog::session_test
