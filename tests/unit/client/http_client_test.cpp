#include "client/http_client.hpp"

#include <gtest/gtest.h>

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/io_context.hpp>
#include <asio/read_until.hpp>
#include <asio/write.hpp>
#include <list>
#include <optional>
#include <string>
#include <vector>

namespace bellwether::client::http_client_test {

using namespace std::chrono_literals;
using asio::ip::tcp;
using transport::as_result;

// A member that answers calls without a body as the test says.
class PlayedMember {
 public:
  enum class Manner { answers, hangs_up, holds_call, stops_at_call, stopped };

  explicit PlayedMember(asio::io_context& io) : acceptor_(io, {asio::ip::address_v4::loopback(), 0}) {
    asio::co_spawn(io, accept(), asio::detached);
  }
  std::string address() const { return "127.0.0.1:" + std::to_string(acceptor_.local_endpoint().port()); }
  void close_connections() {
    for (tcp::socket& socket : sockets) socket.close();
  }

  Manner manner = Manner::answers;
  int status = 200;
  std::string raw_answer;
  std::string peers = "[]";
  std::string leader = "\"somebody\"";
  std::vector<std::string> calls;
  int probes = 0;
  std::list<tcp::socket> sockets;

 private:
  asio::awaitable<void> accept() {
    for (;;) {
      auto [error, socket] = co_await acceptor_.async_accept(as_result);
      if (error) co_return;
      asio::co_spawn(acceptor_.get_executor(), serve(&sockets.emplace_back(std::move(socket))),
                     asio::detached);
    }
  }

  asio::awaitable<void> serve(tcp::socket* socket) {
    for (;;) {
      std::string request;
      auto buffer = asio::dynamic_buffer(request);
      const auto [error, size] = co_await asio::async_read_until(*socket, buffer, "\r\n\r\n", as_result);
      if (error || manner == Manner::stopped) co_return;
      const bool is_probe = request.starts_with("GET /v1/status/leader");
      const bool is_call = !request.starts_with("GET /v1/status/");
      probes += is_probe ? 1 : 0;
      if (is_call) calls.push_back(request);
      if (is_call && manner == Manner::hangs_up) socket->close();
      if (is_call && manner == Manner::stops_at_call) manner = Manner::stopped;
      if (is_call && manner != Manner::answers) co_return;
      const std::string body = is_call ? "done" : is_probe ? leader : peers;
      const std::string answer = is_call && !raw_answer.empty()
                                     ? raw_answer
                                     : "HTTP/1.1 " + std::to_string(is_call ? status : 200) +
                                           " X\r\nContent-Length: " + std::to_string(body.size()) +
                                           "\r\n\r\n" + body;
      co_await asio::async_write(*socket, asio::buffer(answer), as_result);
    }
  }

  tcp::acceptor acceptor_;
};
using Manner = PlayedMember::Manner;

class HttpClientTest : public testing::Test {
 protected:
  void begin(HttpCall call = {.target = "/x"}) {
    outcome.reset();
    asio::co_spawn(
        io, client->call(std::move(call), terms),
        [this](const std::exception_ptr&, HttpClient::Outcome given) { outcome = std::move(given); });
  }
  HttpClient::Outcome finish() {
    while (!outcome) io.run_one();
    return *outcome;
  }
  HttpClient::Outcome ask(HttpCall call = {.target = "/x"}) {
    begin(std::move(call));
    return finish();
  }

  asio::io_context io{1};
  PlayedMember first{io}, second{io};
  Members members{{first.address(), second.address()}};
  std::shared_ptr<HttpClient> client = std::make_shared<HttpClient>(io.get_executor(), members, 1);
  HttpTerms terms{.until = std::chrono::steady_clock::now() + 60s};
  std::optional<HttpClient::Outcome> outcome;
};

TEST_F(HttpClientTest, CallsShareAConnectionUntilTheMemberClosesIt) {
  for (int i = 0; i < 3; ++i) EXPECT_EQ(ask().value().body, "done");
  EXPECT_EQ(first.sockets.size(), 1u);
  first.close_connections();
  terms.may_repeat = false;
  EXPECT_EQ(ask().value().member, first.address());
}

TEST_F(HttpClientTest, AConnectionIsNotKeptIfTheMemberClosesItOrSaysMore) {
  for (const char* rest : {"\r\nH", "Connection: close\r\n\r\n"}) {
    first.raw_answer = std::string("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n") + rest;
    const std::size_t before = first.sockets.size();
    for (int i = 0; i < 2; ++i) EXPECT_EQ(ask().value().member, first.address());
    EXPECT_EQ(first.sockets.size(), before + 2);
  }
}

TEST_F(HttpClientTest, AResponseThatNoMemberWouldSendIsAnError) {
  terms.only_at = first.address();
  for (const char* text : {"SSH-2.0\r\n\r\n", "{}\n", "HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n"}) {
    first.raw_answer = text;
    const auto failed = ask();
    ASSERT_FALSE(failed) << text;
    EXPECT_EQ(failed.error().error.what, first.address() + " sent no complete HTTP response");
  }
}

TEST_F(HttpClientTest, OneAddressIsEnoughAtTheStart) {
  members = Members({first.address()});
  first.peers = "[\"" + second.address() + "\"]";
  first.status = 503;
  terms.may_repeat = false;
  const auto served = ask().value();
  EXPECT_EQ(served.member, second.address());
}

TEST_F(HttpClientTest, ACallInDoubtIsRepeatedOnlyIfItMayBe) {
  first.manner = Manner::hangs_up;
  terms.may_repeat = false;
  const auto failed = ask();
  ASSERT_FALSE(failed);
  EXPECT_TRUE(failed.error().is_in_doubt);
  EXPECT_TRUE(second.calls.empty());

  second.status = 504;
  first.manner = Manner::answers;
  terms.may_repeat = true;
  EXPECT_EQ(ask().value().member, first.address());
  EXPECT_EQ(second.calls.size(), 1u);
}

TEST_F(HttpClientTest, AStoppedMemberGetsNoCallOnANewConnection) {
  first.manner = Manner::stopped;
  terms.may_repeat = false;
  EXPECT_EQ(ask().value().member, second.address());
}

TEST_F(HttpClientTest, AWaitingCallLeavesAMemberThatStops) {
  first.manner = Manner::stops_at_call;
  terms.held = 10min;
  EXPECT_EQ(ask().value().member, second.address());
}

TEST_F(HttpClientTest, AWaitingCallStaysUntilItsMemberKnowsNoLeader) {
  first.manner = Manner::holds_call;
  terms.held = 10min;
  begin();
  while (first.probes < 1 && !outcome) io.run_one();
  first.leader = "\"\"";
  EXPECT_EQ(finish().value().member, second.address());
  EXPECT_EQ(first.probes, 2);
}

// In an outage, each stale query once opened a new connection every second.
TEST_F(HttpClientTest, AStaleQueryLeavesItsMemberOnlyForOneThatKnowsALeader) {
  first.manner = Manner::holds_call;
  first.leader = second.leader = "\"\"";
  terms.held = 10min;
  begin({.target = "/x?stale"});
  while (second.probes < 2 && !outcome) io.run_one();
  ASSERT_FALSE(outcome);
  second.leader = "\"somebody\"";
  EXPECT_EQ(finish().value().member, second.address());
  EXPECT_EQ(first.calls.size(), 1U);
}

TEST_F(HttpClientTest, CancellingEndsAWaitingCall) {
  first.manner = Manner::holds_call;
  begin();
  while (first.calls.empty()) io.run_one();
  terms.cancellation.cancel();
  const auto failed = finish();
  ASSERT_FALSE(failed);
  EXPECT_EQ(failed.error().error.code, std::errc::operation_canceled);
  EXPECT_TRUE(failed.error().is_in_doubt);
  EXPECT_TRUE(second.calls.empty());
}

TEST_F(HttpClientTest, ACallThatNobodyServesEndsWithItsTimeAndIsNotInDoubt) {
  first.manner = second.manner = Manner::stopped;
  terms.until = std::chrono::steady_clock::now() + 50ms;
  const auto failed = ask();
  ASSERT_FALSE(failed);
  EXPECT_EQ(failed.error().error.code, std::errc::timed_out);
  EXPECT_FALSE(failed.error().is_in_doubt);
}

TEST_F(HttpClientTest, ACallForOneMemberGoesNowhereElse) {
  second.status = 503;
  terms.only_at = second.address();
  const auto failed = ask();
  ASSERT_FALSE(failed);
  EXPECT_EQ(failed.error().error.what, second.address() + ": done");
  EXPECT_EQ(second.calls.size(), 1u);
  EXPECT_TRUE(first.calls.empty());
}

class OneRoundTest : public HttpClientTest {
 protected:
  OneRoundTest() { client = HttpClient::for_one_round(io.get_executor(), members, 60s); }
};

// bellwetherctl once stopped at this response, although the next member had a leader.
TEST_F(OneRoundTest, AWritePassesOverAMemberWithoutALeader) {
  first.raw_answer = "HTTP/1.1 500 X\r\nContent-Length: 17\r\n\r\nNo cluster leader";
  terms.may_repeat = false;
  EXPECT_EQ(ask().value().member, second.address());
}

// bellwetherctl once sent such a write to the next member, where it could undo a later one.
TEST_F(OneRoundTest, AWriteThatTimesOutIsNotSentAgain) {
  client = HttpClient::for_one_round(io.get_executor(), members, 1s);
  first.manner = Manner::holds_call;
  terms.may_repeat = false;
  const auto failed = ask();
  ASSERT_FALSE(failed);
  EXPECT_TRUE(failed.error().is_in_doubt);
  EXPECT_EQ(failed.error().last.error().code, std::errc::timed_out);
  EXPECT_TRUE(second.calls.empty());
}

TEST_F(OneRoundTest, OnlyTheNamedMembersAreAskedAndEachOnce) {
  PlayedMember unnamed(io);
  first.peers = second.peers = "[\"" + unnamed.address() + "\"]";
  first.status = second.status = 503;
  terms.may_repeat = false;
  EXPECT_FALSE(ask());
  EXPECT_EQ(first.calls.size() + second.calls.size(), 2u);
  EXPECT_TRUE(unnamed.sockets.empty());
}

TEST_F(OneRoundTest, AResponseSaysMoreThanALaterBrokenConnection) {
  first.status = 503;
  second.manner = Manner::hangs_up;
  const auto failed = ask();
  ASSERT_FALSE(failed);
  EXPECT_EQ(failed.error().last.value().status, 503);
}

TEST_F(OneRoundTest, AServerThatDoesNotKnowTheCallIsPassedOver) {
  first.status = 404;
  terms.may_repeat = false;
  terms.is_unsupported = [](const MemberResponse& response) { return response.status == 404; };
  EXPECT_EQ(ask().value().member, second.address());
}

TEST_F(HttpClientTest, OnlyAValidTraceparentIsSent) {
  const std::string valid = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
  ASSERT_TRUE(ask({.target = "/x", .traceparent = valid}));
  ASSERT_TRUE(ask({.target = "/x", .traceparent = valid + "\r\nOther: 1"}));
  EXPECT_NE(first.calls[0].find("\r\ntraceparent: " + valid + "\r\n"), std::string::npos);
  EXPECT_EQ(first.calls[1].find("traceparent"), std::string::npos);
}

}  // namespace bellwether::client::http_client_test
