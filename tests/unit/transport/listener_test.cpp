#include "transport/listener.hpp"

#include <sys/resource.h>

#include <optional>
#include <variant>

#include "fixture.hpp"

namespace bellwether::transport::listener_test {
namespace {

using ListenerTest = TransportTest;

constexpr std::string_view status = "{\"type\":\"status\"}\n";

TEST_F(ListenerTest, WhiteSpaceMayComeBeforeTheFirstPacket) {
  listen();
  RawClient client = connect();
  client.send("\r\n  \n");
  client.send(status);
  EXPECT_TRUE(run_until_received(1));
}

// Closes as soon as it is started.
class BriefSession : public Session {
 public:
  explicit BriefSession(Stream stream) : stream_(std::move(stream)) {}
  void start() override { close(); }
  void close() override {
    std::error_code ignored;
    stream_.close(ignored);
    place.reset();
  }

 private:
  Stream stream_;
};

class BriefSessions : public SessionMaker {
 public:
  std::shared_ptr<Session> make(Stream stream, Standing, std::shared_ptr<MemoryBudget>) override {
    made += 1;
    available = stream.socket().available();
    return std::make_shared<BriefSession>(std::move(stream));
  }
  std::size_t made = 0;
  std::size_t available = 0;
};

TEST_F(ListenerTest, HttpGoesToItsSessionWithItsFirstByte) {
  listen();
  const auto http = std::make_shared<BriefSessions>();
  listener->speak_http(http);
  RawClient client = connect();
  client.send("GET / HTTP/1.1\r\n\r\n");
  ASSERT_TRUE(client.wait_for_end());
  EXPECT_EQ(http->made, 1U);
  EXPECT_EQ(http->available, 18U);
  EXPECT_EQ(handler.received.size(), 0U);
  EXPECT_TRUE(run([&] { return listener->connections() == 0; }));
}

TEST_F(ListenerTest, Http2AndHttpAreToldApartInWhateverPiecesTheyCome) {
  listen();
  const auto http = std::make_shared<BriefSessions>();
  const auto http2 = std::make_shared<BriefSessions>();
  listener->speak_http(http);
  listener->speak_http2(http2);
  for (const std::string_view text : {"PRI * HTTP/2.0\r\n\r\n", "PUT / HTTP/1.1\r\n\r\n"}) {
    RawClient client = connect();
    for (const char letter : text.substr(0, 3)) {
      client.send(std::string(1, letter));
      run_until(
          io, [] { return false; }, milliseconds(10));
    }
    client.send(text.substr(3));
    ASSERT_TRUE(client.wait_for_end());
  }
  EXPECT_EQ(http->made, 1U);
  EXPECT_EQ(http2->made, 1U);
}

TEST_F(ListenerTest, WhoEndsWithinHisFirstWordsIsNotWaitedFor) {
  listen();
  const auto http = std::make_shared<BriefSessions>();
  listener->speak_http(http);
  RawClient client = connect();
  client.send("PR");
  client.end_output();
  ASSERT_TRUE(client.wait_for_end());
  EXPECT_EQ(http->made, 1U);
}

TEST_F(ListenerTest, Http2ThatIsNotSpokenGetsItsOwnGoodbye) {
  listen();
  RawClient client = connect();
  client.send("PRI * HTTP/2.0\r\n\r\n");
  ASSERT_TRUE(client.wait_for_end());
  const std::string settings("\0\0\0\4\0\0\0\0\0", 9);
  ASSERT_TRUE(client.text.starts_with(settings));
  EXPECT_EQ(client.text.substr(9 + 3, 1), "\7");       // GOAWAY
  EXPECT_EQ(client.text.substr(9 + 9 + 7, 1), "\xd");  // HTTP_1_1_REQUIRED
  EXPECT_EQ(client.text.substr(9 + 9 + 8), "this port does not speak HTTP/2");
  EXPECT_EQ(static_cast<std::size_t>(client.text[9 + 2]), client.text.size() - 9 - 9);
}

TEST_F(ListenerTest, TlsGetsAnAlert) {
  listen();
  RawClient client = connect();
  client.send(std::string("\x16\x03\x01\x00\x05hello", 10));
  ASSERT_TRUE(client.wait_for_end());
  EXPECT_EQ(client.text, std::string("\x15\x03\x03\x00\x02\x02\x28", 7));
}

TEST_F(ListenerTest, SyslogAndGarbageGetOneLineOfError) {
  listen();
  for (const char* text :
       {"<34>1 2026-01-01T00:00:00Z host app - - - hi\n", "99 <34>1 -", "hello\n", "\x01\x02\x03\x04\xff"}) {
    RawClient client = connect();
    client.send(text);
    ASSERT_TRUE(client.wait_for_end());
    EXPECT_TRUE(client.has_ended);
    EXPECT_EQ(client.lines(), 1U);
    const bool is_syslog = text[0] == '<' || text[0] == '9';
    EXPECT_NE(client.text.find(is_syslog ? "not-built" : "bad-packet"), std::string::npos) << client.text;
  }
  constexpr auto not_built = ErrorCode::not_built;
  constexpr auto bad = ErrorCode::bad_packet;
  EXPECT_EQ(handler.refused, (std::vector<ErrorCode>{not_built, not_built, bad, bad}));
}

TEST_F(ListenerTest, AConnectionThatSaysNothingIsClosed) {
  limits.first_byte_within = milliseconds(40);
  listen();
  RawClient client = connect();
  EXPECT_TRUE(client.wait_for_end());
  EXPECT_TRUE(run([&] { return listener->connections() == 0; }));
}

TEST_F(ListenerTest, OneConnectionTooManyIsToldSoAndTheOthersStay) {
  limits.connections_max = 2;
  listen();
  handler.react = [](const Received& request) { request.connection->answer(request.slot, Done{}); };
  RawClient first = connect();
  RawClient second = connect();
  first.send(status);
  second.send(status);
  ASSERT_TRUE(run_until_received(2));
  {
    RawClient third = connect();
    ASSERT_TRUE(third.wait_for_end());
    EXPECT_NE(third.text.find("\"code\":\"busy\""), std::string::npos) << third.text;
  }
  EXPECT_EQ(handler.refused, (std::vector<ErrorCode>{ErrorCode::busy}));
  EXPECT_EQ(listener->connections(), 2U);
  EXPECT_EQ(listener->accepted(), 3U);
  first.close();
  ASSERT_TRUE(run([&] { return handler.closed == 1; }));
  handler.received.clear();
  RawClient fourth = connect();
  fourth.send(status);
  EXPECT_TRUE(run_until_received(1));
}

class FullListener : public TransportTest {
 protected:
  void SetUp() override {
    limits.connections_max = 1;
    limits.linger_within = milliseconds(100);
    listen();
    first.emplace(connect());
    ASSERT_TRUE(run([&] { return listener->connections() == 1; }));
  }
  std::optional<RawClient> first;
};

// Java's client takes the first four bytes of any text for a length of 2 GB (KAFKA-4090).
TEST_F(FullListener, SaysNothingToAClientOfKafka) {
  RawClient client = connect();
  client.send(std::string("\0\0\0\x0a", 4));
  ASSERT_TRUE(client.wait_for_end());
  EXPECT_EQ(client.text, "");
  EXPECT_EQ(handler.refused, (std::vector<ErrorCode>{ErrorCode::busy}));
}

constexpr std::string_view hello =
    "{\"type\":\"hello\",\"version\":[1,1],\"cluster\":\"5f0c\",\"epoch\":0,\"former\":[],\"from\":3,\"to\":"
    "1,"
    "\"incarnation\":7,\"address\":\"127.0.0.1:8003\",\"priority\":0,\"key\":\"c0ffee\"}\n";

TEST_F(FullListener, StillTakesAMember) {
  handler.react = [](const Received& said) {
    if (std::holds_alternative<Hello>(said.packet)) said.connection->become_peer();
  };
  RawClient member = connect();
  member.send(hello);
  ASSERT_TRUE(run_until_received(1));
  EXPECT_FALSE(run_until(
      io, [&] { return handler.closed > 0; }, 3 * limits.linger_within));
  member.send("{\"type\":\"hbreq\",\"r\":8}\n");
  EXPECT_TRUE(run_until_received(2));
  EXPECT_TRUE(handler.refused.empty());
}

TEST_F(FullListener, SoonClosesWhoSaysHelloAndIsNoMember) {
  RawClient client = connect();
  client.send(hello);
  client.send(status);
  EXPECT_TRUE(client.wait_for_end());
  EXPECT_TRUE(run([&] { return listener->connections() == 1; }));
}

TEST_F(FullListener, ClosesAClientToLetAnOperatorIn) {
  RawClient client = connect();
  client.send(status);
  EXPECT_TRUE(run_until_received(1));
  EXPECT_TRUE(first->wait_for_end());
  EXPECT_EQ(listener->use().evicted, 1U);
}

TEST_F(FullListener, AnswersHttpInHttp) {
  RawClient client = connect();
  client.send("GET /v1/topics HTTP/1.1\r\nHost: x\r\n\r\n");
  ASSERT_TRUE(client.wait_for_end());
  EXPECT_TRUE(client.text.starts_with("HTTP/1.1 503 ")) << client.text;
  EXPECT_NE(client.text.find("\r\nRetry-After: 1\r\n"), std::string::npos) << client.text;
  EXPECT_NE(client.text.find("\"code\":\"busy\""), std::string::npos) << client.text;
}

TEST_F(FullListener, SendsHttp2Away) {
  RawClient client = connect();
  client.send("PRI * HTTP/2.0\r\n\r\n");
  ASSERT_TRUE(client.wait_for_end());
  EXPECT_EQ(client.text.substr(9 + 9 + 7, 1), "\xb") << client.text;  // ENHANCE_YOUR_CALM
}

TEST_F(FullListener, AnswersHeadWithoutABody) {
  RawClient client = connect();
  client.send("HEAD /v1/topics HTTP/1.1\r\nHost: x\r\n\r\n");
  ASSERT_TRUE(client.wait_for_end());
  EXPECT_TRUE(client.text.starts_with("HTTP/1.1 503 ")) << client.text;
  EXPECT_TRUE(client.text.ends_with("\r\n\r\n")) << client.text;
}

TEST_F(ListenerTest, RunningOutOfFileDescriptorsDelaysTheNextConnectionOnly) {
  listen();
  RawClient client = connect();  // its descriptor is there; the accepted end gets none
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  rlimit none = before;
  none.rlim_cur = 3;
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
  EXPECT_FALSE(run_until(
      io, [&] { return listener->connections() > 0; }, milliseconds(30)));
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
  client.send(status);
  EXPECT_TRUE(run_until_received(1));
}

TEST_F(ListenerTest, AStoppedListenerKeepsItsConnections) {
  listen();
  RawClient client = connect();
  client.send(status);
  ASSERT_TRUE(run_until_received(1));
  listener->stop();
  client.send(status);
  EXPECT_TRUE(run_until_received(2));
  listener->close_connections();
  EXPECT_TRUE(run([&] { return handler.closed == 1; }));
}

TEST_F(ListenerTest, ADestroyedListenerLeavesItsConnectionsAlone) {
  listen();
  RawClient client = connect();
  client.send(status);
  ASSERT_TRUE(run_until_received(1));
  listener.reset();
  client.send(status);
  EXPECT_TRUE(run_until_received(2));
}

TEST_F(ListenerTest, APortInUseIsNamedWithTheWayOut) {
  listen();
  const auto second = Listener::open(io, "127.0.0.1", listener->port(), handler, limits);
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().what,
            "port " + std::to_string(listener->port()) +
                " on 127.0.0.1 is in use by another program: stop it or choose another --myport");
}

TEST_F(ListenerTest, AnAddressOfAnotherMachineIsNamed) {
  const auto opened = Listener::open(io, "192.0.2.1", 0, handler, limits);
  ASSERT_FALSE(opened);
  EXPECT_NE(opened.error().what.find("192.0.2.1 is not an address of this machine"), std::string::npos);
}

TEST_F(ListenerTest, NamesAndIpv6AddressesAreTaken) {
  EXPECT_TRUE(Listener::open(io, "localhost", 0, handler, limits));
  if (!Listener::open(io, "::1", 0, handler, limits)) GTEST_SKIP() << "this machine has no IPv6";
  EXPECT_TRUE(Listener::open(io, "[::1]", 0, handler, limits));
}

}  // namespace
}  // namespace bellwether::transport::listener_test
