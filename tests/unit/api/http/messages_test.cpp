// Messages over HTTP: how they come in, how they go out.
#include "api/http/gzip.hpp"
#include "api/http/limits.hpp"
#include "api/http/session.hpp"
#include "api/native/message_text.hpp"
#include "fixture.hpp"

namespace bellwether::http::messages_test {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

using MessagesTest = SessionTest;

std::string post(const std::string& path, const std::string& body, const std::string& headers = {}) {
  return "POST " + path + " HTTP/1.1\r\nHost: x\r\n" + headers +
         "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}
std::string get(const std::string& query, const std::string& headers = {}) {
  return "GET /v1/messages" + query + " HTTP/1.1\r\nHost: x\r\n" + headers + "\r\n";
}
const std::string events = "Accept: text/event-stream\r\n";

Packet error(ErrorCode code) {
  ErrorAnswer answer;
  answer.code = code;
  answer.message = "why";
  return answer;
}

// Of `offset` on.
Packet messages(Offset offset, const std::vector<std::string>& texts) {
  Messages made;
  made.offset = offset;
  made.count = static_cast<std::uint32_t>(texts.size());
  made.times_ms.assign(texts.size(), 1'500);
  std::string body;
  for (const auto& text : texts) {
    body += static_cast<char>(text.size());
    body += std::string("\0\0\0", 3) + text;
  }
  if (!body.empty()) made.body.push_back(Bytes::copy_of(body));
  return made;
}

TEST_F(MessagesTest, ABodyIsOneMessage) {
  service.answer = Appended{12, 1};
  connect();
  send(post("/v1/messages", "hello\nworld\n"));
  ASSERT_TRUE(wait_for("{\"offset\":12,\"count\":1}\n"));
  ASSERT_EQ(service.appended.size(), 1U);
  EXPECT_EQ(service.appended[0].count, 1U);
  EXPECT_EQ(service.appended[0].messages.text(), std::string("\14\0\0\0hello\nworld\n", 16));
}

TEST_F(MessagesTest, LinesAreOneMessageEach) {
  service.answer = Appended{12, 2};
  connect();
  send(post("/v1/messages", "{\"a\":1}\n{\"b\":2}\n",
            "Content-Type: Application/X-NDJSON; charset=utf-8\r\n"));
  ASSERT_TRUE(wait_for("{\"offset\":12,\"count\":2}\n"));
  EXPECT_EQ(service.appended[0].count, 2U);
  EXPECT_EQ(service.appended[0].messages.text(), std::string("\7\0\0\0{\"a\":1}\7\0\0\0{\"b\":2}", 22));
}

TEST_F(MessagesTest, TheOriginalLoggersCallGetsItsOk) {
  service.answer = Appended{12, 1};
  connect();
  send(post("/api/v1/log", "hello"));
  ASSERT_TRUE(wait_for("\r\n\r\nOK"));
  EXPECT_THAT(received, HasSubstr("Content-Length: 2\r\n"));
}

TEST_F(MessagesTest, AClientsOwnNameForItGoesWithIt) {
  service.answer = Appended{12, 1};
  connect();
  send(post("/v1/messages", "a", "Bellwether-Producer: 17\r\nBellwether-Sequence: 7\r\n"));
  send(post("/api/v1/log", "b", "idempotency-key: order 17\r\n"));
  send(post("/v1/messages", "c\nd\n", "Content-Type: application/x-ndjson\r\nIdempotency-Key: order-18\r\n"));
  ASSERT_TRUE(wait_for("HTTP/1.1 200 OK", 3));
  ASSERT_EQ(service.appended.size(), 3U);
  EXPECT_EQ(service.appended[0].producer, ProducerId{17});
  EXPECT_EQ(service.appended[0].sequence, 7U);
  EXPECT_EQ(service.appended[1].key, "order 17");
  EXPECT_EQ(service.appended[2].key, "order-18");
  EXPECT_EQ(service.appended[2].count, 2U);
}

TEST_F(MessagesTest, ANameThatIsNoneIsRefusedBeforeAnythingIsStored) {
  connect();
  const std::vector<std::string> wrong = {
      "Bellwether-Producer: 17\r\n",
      "Bellwether-Sequence: 1\r\n",
      "Bellwether-Producer: 17\r\nBellwether-Sequence: 0\r\n",
      "Bellwether-Producer: x\r\nBellwether-Sequence: 1\r\n",
      "Bellwether-Producer: 17\r\nBellwether-Sequence: 1 2\r\n",
      "Bellwether-Producer:\r\nBellwether-Sequence:\r\n",
      "Idempotency-Key: \r\n",
      "Idempotency-Key: " + std::string(256, 'k') + "\r\n",
      "Idempotency-Key: k\xc3\xa9y\r\n",
      "Idempotency-Key: k\r\nBellwether-Producer: 1\r\nBellwether-Sequence: 1\r\n"};
  for (const auto& headers : wrong) send(post("/v1/messages", "a", headers));
  ASSERT_TRUE(wait_for("HTTP/1.1 400 Bad Request", wrong.size()));
  EXPECT_TRUE(service.appended.empty());
}

TEST_F(MessagesTest, AProducerIsGivenAnIdWhetherOrNotABodyIsSent) {
  service.answer = Registered{ProducerId{17}};
  connect();
  send("POST /v1/producers HTTP/1.1\r\nHost: x\r\n\r\n" + post("/v1/producers", "") +
       post("/v1/producers", "{}"));
  ASSERT_TRUE(wait_for("{\"producer\":17}", 3));
}

TEST_F(MessagesTest, LinesAreToldByTheirTypeOrTheQuery) {
  service.answer = Appended{0, 2};
  connect();
  send(post("/v1/messages?lines", "a\nb\n", "Content-Type: application/json\r\n"));
  send(post("/v1/messages", "a\nb\n", "Content-Type: application/jsonl ; charset=utf-8\r\n"));
  send(post("/v1/messages", "a\nb\n", "Content-Type: application/json\r\n"));
  ASSERT_TRUE(wait_for("HTTP/1.1 200 OK", 3));
  EXPECT_EQ(service.appended[0].count, 2U);
  EXPECT_EQ(service.appended[1].count, 2U);
  EXPECT_EQ(service.appended[2].count, 1U);
}

// `curl -F file=@app.log` stored the file with the headers that a form puts around it.
TEST_F(MessagesTest, AFormIsRefusedWithTheCallThatSendsTheFile) {
  service.answer = Appended{0, 1};
  connect();
  const std::string form =
      "--x\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a\"\r\n\r\na\r\n--x--\r\n";
  for (const char* path : {"/v1/messages", "/v1/messages?lines", "/api/v1/log"})
    send(post(path, form, "Content-Type: Multipart/Form-Data; boundary=x\r\n"));
  ASSERT_TRUE(wait_for("HTTP/1.1 415 Unsupported Media Type", 3));
  EXPECT_EQ(count("curl --data-binary @FILE 'http://x/v1/messages?lines'"), 3U);
  EXPECT_TRUE(service.appended.empty());
}

TEST_F(MessagesTest, ACompressedBodyIsStoredAsWhatItWas) {
  service.answer = Appended{0, 2};
  connect();
  const std::string gzip = "Content-Encoding: gzip\r\n";
  send(post("/v1/messages", compress("a\nb\n"), gzip + "Content-Type: application/x-ndjson\r\n"));
  send(post("/v1/messages", compress("a\nb\n"), gzip));
  ASSERT_TRUE(wait_for("HTTP/1.1 200 OK", 2));
  EXPECT_EQ(service.appended[0].messages.text(), std::string("\1\0\0\0a\1\0\0\0b", 10));
  EXPECT_EQ(service.appended[1].messages.text(), std::string("\4\0\0\0a\nb\n", 8));
}

TEST_F(MessagesTest, ACompressedBodyThatIsNoneOrABombIsRefused) {
  connect();
  const std::string gzip = "Content-Encoding: gzip\r\n";
  send(post("/v1/messages", "plain", gzip));
  ASSERT_TRUE(wait_for("HTTP/1.1 400 Bad Request"));
  send(post("/v1/messages", compress(std::string(9'000'000, 'x')), gzip));
  ASSERT_TRUE(wait_for("HTTP/1.1 413 Content Too Large"));
  send(post("/v1/messages", "plain", "Content-Encoding: br\r\n"));
  ASSERT_TRUE(wait_for("HTTP/1.1 415 Unsupported Media Type"));
  EXPECT_TRUE(service.appended.empty());
}

std::string body_of_chunks(std::string_view rest) {
  std::string body;
  while (true) {
    const auto size = std::stoul(std::string(rest), nullptr, 16);
    rest.remove_prefix(rest.find("\r\n") + 2);
    if (size == 0) return body;
    body += rest.substr(0, size);
    rest.remove_prefix(size + 2);
  }
}

TEST_F(MessagesTest, LinesAreReadCompressedPieceByPiece) {
  service.pieces = {messages(0, {"a"}), messages(1, {std::string(200, 'b')}), End{2, "caught-up"}};
  connect();
  send(get("", "Accept-Encoding: gzip\r\n"));
  ASSERT_TRUE(wait_for("\r\n0\r\n\r\n"));
  EXPECT_THAT(received, HasSubstr("Content-Encoding: gzip\r\n"));
  EXPECT_THAT(received, HasSubstr("Vary: Accept, Accept-Encoding\r\n"));
  const std::string body = body_of_chunks(std::string_view(received).substr(received.find("\r\n\r\n") + 4));
  Decompressor decompressor(body, 1'000'000);
  std::string plain;
  EXPECT_EQ(decompressor.step(plain), Decompressor::Step::done);
  EXPECT_THAT(plain, StartsWith("{\"offset\":0,"));
  EXPECT_THAT(plain, HasSubstr(std::string(200, 'b') + "\"}\n"));
}

TEST_F(MessagesTest, EventsAreNeverCompressed) {
  service.pieces = {messages(0, {"a"})};
  connect();
  send(get("", events + "Accept-Encoding: gzip\r\n"));
  ASSERT_TRUE(wait_for("data: {"));
  EXPECT_EQ(count("Content-Encoding"), 0U);
}

TEST_F(MessagesTest, TheAnswerMayTakeItsTimeAndTheNextRequestWaits) {
  connect();
  send(post("/v1/messages", "a") + post("/v1/messages", "b"));
  ASSERT_TRUE(run([&] { return service.appended.size() == 1; }));
  EXPECT_EQ(received, "");
  service.answer = Appended{1, 1};
  service.on_answered(Appended{0, 1});
  ASSERT_TRUE(wait_for("\"count\":1", 2));
  EXPECT_LT(received.find("\"offset\":0"), received.find("\"offset\":1"));
}

TEST_F(MessagesTest, WhoWaitsForAWordGetsItAndThenSendsTheBody) {
  service.answer = Appended{0, 1};
  connect();
  send("POST /v1/messages HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nExpect: 100-continue\r\n\r\n");
  ASSERT_TRUE(wait_for("HTTP/1.1 100 Continue\r\n\r\n"));
  EXPECT_EQ(service.appended.size(), 0U);
  send("hello");
  EXPECT_TRUE(wait_for("HTTP/1.1 200 OK"));
}

TEST_F(MessagesTest, ARefusalHasTheStatusOfItsCode) {
  const std::vector<std::pair<ErrorCode, std::string>> statuses = {{ErrorCode::no_leader, "503"},
                                                                   {ErrorCode::no_majority, "503"},
                                                                   {ErrorCode::busy, "429"},
                                                                   {ErrorCode::disk_full, "507"},
                                                                   {ErrorCode::unknown, "504"}};
  connect();
  for (const auto& [code, status] : statuses) {
    service.answer = error(code);
    received.clear();
    send(post("/api/v1/log", "hello"));
    ASSERT_TRUE(wait_for("\"message\":\"why\"}\n")) << status;
    EXPECT_THAT(received, StartsWith("HTTP/1.1 " + status));
    EXPECT_EQ(count("Retry-After: 1"), status == "503" || status == "429" ? 1U : 0U);
  }
}

TEST_F(MessagesTest, AConnectionThatClosesWhileItWaitsIsForgotten) {
  connect();
  send(post("/v1/messages", "a"));
  ASSERT_TRUE(run([&] { return service.appended.size() == 1; }));
  session->close();
  service.on_answered(Appended{0, 1});
  service.on_answered = nullptr;
  EXPECT_TRUE(run([&] { return session.use_count() == 1; }));
}

TEST_F(MessagesTest, AreReadAsLinesToTheEnd) {
  service.pieces = {messages(3, {"a", "b\"\n"}), messages(5, {"\xff"}), End{6, "caught-up"}};
  connect();
  send(get("?offset=3&limit=10") + "GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n");
  ASSERT_TRUE(wait_for("ok\n"));
  EXPECT_EQ(service.asked.from.value, 3U);
  EXPECT_THAT(received, HasSubstr("Content-Type: application/x-ndjson\r\n"));
  EXPECT_THAT(received,
              HasSubstr("{\"offset\":3,\"time\":\"1970-01-01T00:00:01.500Z\",\"message\":\"a\"}\n"));
  EXPECT_THAT(received, HasSubstr("\"message\":\"b\\\"\\n\"}\n"));
  EXPECT_THAT(received, HasSubstr("\"base64\":\"/w==\"}\n"));
  EXPECT_EQ(count("\r\n0\r\n\r\nHTTP/1.1 200 OK"), 1U);
  EXPECT_EQ(service.being_read, 0);
}

TEST_F(MessagesTest, WhatCannotBeginGetsItsStatus) {
  service.pieces = {error(ErrorCode::offset_dropped)};
  connect();
  send(get("?offset=0"));
  ASSERT_TRUE(wait_for("\"message\":\"why\"}\n"));
  EXPECT_THAT(received, StartsWith("HTTP/1.1 410 "));
  send(get("?offset=x"));
  EXPECT_TRUE(wait_for("HTTP/1.1 400 "));
}

TEST_F(MessagesTest, TheHeadWaitsForTheNodesFirstPacketWhichMayBeARefusal) {
  connect();
  send(get("?offset=0"));
  ASSERT_TRUE(run([&] { return service.being_read == 1; }));
  service.pieces = {error(ErrorCode::offset_dropped)};
  service.more();
  ASSERT_TRUE(wait_for("\"message\":\"why\"}\n"));
  EXPECT_THAT(received, StartsWith("HTTP/1.1 410 "));
  EXPECT_EQ(service.refused, std::vector<ErrorCode>{ErrorCode::offset_dropped});
}

TEST_F(MessagesTest, AReaderThatHasClosedItsSideGetsMessagesUpToTheirEnd) {
  connect();
  send(get(""));
  client.shutdown(tcp::socket::shutdown_send);
  ASSERT_TRUE(run([&] { return service.being_read == 1; }));
  service.pieces = {messages(0, {"a"})};
  service.more();
  ASSERT_TRUE(wait_for("\"message\":\"a\""));
  service.pieces = {End{1, "caught-up"}};
  service.more();
  EXPECT_TRUE(wait_for("\r\n0\r\n\r\n"));
}

TEST_F(MessagesTest, TheCompressorOfAnIdleFollowerCountsInTheBudget) {
  connect();
  send(get("?follow=true", "Accept-Encoding: gzip\r\n"));
  ASSERT_TRUE(wait_for("Content-Encoding: gzip\r\n"));
  EXPECT_EQ(memory->held_bytes(), 268U * 1024);
}

TEST_F(MessagesTest, WhatBreaksOffHasNoLastChunk) {
  service.pieces = {messages(0, {"a"}), error(ErrorCode::retry)};
  connect();
  send(get(""));
  ASSERT_TRUE(wait_for_end());
  EXPECT_THAT(received, StartsWith("HTTP/1.1 200 "));
  EXPECT_THAT(received, HasSubstr("\"code\":\"retry\""));
  EXPECT_EQ(count("0\r\n\r\n"), 0U);
}

TEST_F(MessagesTest, AFollowerHearsAtOnceThatItIsHeardAndThenOfEachMessage) {
  connect();
  send(get("?follow=true"));
  ASSERT_TRUE(wait_for("application/x-ndjson"));
  EXPECT_TRUE(service.asked.follow);
  service.pieces.push_back(messages(0, {"a"}));
  service.more();
  ASSERT_TRUE(wait_for("\"message\":\"a\""));
  service.pieces.push_back(messages(1, {}));  // nothing new
  service.more();
  service.pieces.push_back(messages(1, {"b"}));
  service.more();
  ASSERT_TRUE(wait_for("\"message\":\"b\""));
  EXPECT_EQ(count("0\r\n\r\n"), 0U);
}

TEST_F(MessagesTest, AFollowerThatIsGoneIsNoticedThoughNobodyWritesToIt) {
  connect();
  send(get("?follow=true"));
  ASSERT_TRUE(run([&] { return service.being_read == 1; }));
  client.close();
  const auto end = std::chrono::steady_clock::now() + milliseconds(20'000);
  while (service.being_read > 0 && std::chrono::steady_clock::now() < end) {
    io.restart();
    io.run_one_for(milliseconds(10));
  }
  EXPECT_EQ(service.being_read, 0);
}

TEST_F(MessagesTest, EventsCarryTheirOffsetAsId) {
  connect();
  send(get("", events + "Last-Event-ID: 6\r\n"));
  ASSERT_TRUE(wait_for("Content-Type: text/event-stream\r\n"));
  EXPECT_EQ(service.asked.from.value, 7U);
  EXPECT_TRUE(service.asked.follow);
  service.pieces = {messages(7, {"a"}), messages(8, {}), End{8, "leaving"}};
  service.more();
  ASSERT_TRUE(wait_for("event: end\ndata: {\"next\":8,\"reason\":\"leaving\"}\n\n"));
  EXPECT_THAT(received, HasSubstr("id: 7\ndata: {\"offset\":7,"));
  EXPECT_THAT(received, HasSubstr("\"message\":\"a\"}\n\n"));
  EXPECT_THAT(received, HasSubstr(":\n\n"));
  EXPECT_TRUE(wait_for("0\r\n\r\n"));
}

// A browser that connects again before the first message has come goes on where it was.
TEST_F(MessagesTest, EventsFromTheEndOnNameTheirPlaceBeforeThereIsAMessage) {
  service.pieces = {messages(8, {}), messages(8, {})};
  connect();
  send(get("?offset=latest", events));
  ASSERT_TRUE(wait_for(":\nid: 7\n\n"));
  ASSERT_TRUE(wait_for(":\n\n"));
  EXPECT_EQ(count("id: "), 1U);
  EXPECT_EQ(service.asked.from.kind, ReadFrom::Kind::end);
}

TEST_F(MessagesTest, EventsFromAnOffsetOnBeginAsTheyAlwaysDid) {
  service.pieces = {messages(8, {})};
  connect();
  send(get("?offset=8", events));
  ASSERT_TRUE(wait_for(":\n\n"));
  EXPECT_EQ(count("id: "), 0U);
}

TEST_F(MessagesTest, ANodeThatIsStillJoiningSaysSo) {
  service.has_logs = false;
  connect();
  send(get("") + "POST /v1/producers HTTP/1.1\r\nHost: localhost\r\n\r\n" +
       "POST /v1/messages HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\na");
  EXPECT_TRUE(run([&] { return count("has not joined a cluster yet") == 3; }));
  EXPECT_EQ(count("HTTP/1.1 503"), 3U);
}

// An EventSource gives up for ever at a 503.
TEST_F(MessagesTest, EventsThatAreAskedForWhileTheNodeJoinsComeWhenItHasJoined) {
  service.is_member = false;
  connect();
  send(get("?offset=3", events));
  ASSERT_TRUE(wait_for("Content-Type: text/event-stream\r\n"));
  EXPECT_EQ(service.being_read, 0);
  service.pieces = {messages(3, {"a"})};
  service.on_joined();
  ASSERT_TRUE(wait_for("id: 3\ndata: {"));
  EXPECT_EQ(count("HTTP/1.1 200 OK"), 1U);
}

TEST_F(MessagesTest, WhoIsGoneBeforeTheNodeHasJoinedIsForgotten) {
  service.is_member = false;
  connect();
  send(get("", events));
  ASSERT_TRUE(wait_for("text/event-stream"));
  client.shutdown(tcp::socket::shutdown_both);
  EXPECT_TRUE(run([&] { return session.use_count() == 1; }));
}

// nginx collects what it passes on, unless it is told not to, and gives a stream up on which nothing moves.
TEST_F(MessagesTest, StreamsAreNotHeldUpByProxies) {
  connect();
  send(get("?follow=true"));
  ASSERT_TRUE(wait_for("\r\n\r\n"));
  EXPECT_THAT(received, HasSubstr("X-Accel-Buffering: no\r\n"));
  for (int i = 0; i < 2; ++i) {
    service.pieces = {messages(0, {})};
    service.more();
    ASSERT_TRUE(wait_for("1\r\n \r\n", static_cast<std::size_t>(i) + 1));
  }
  EXPECT_EQ(count("\n \r\n1\r\n \r\n"), 1U) << "no line break: each line is a message still";
}

TEST(StreamText, AnIdleStreamOfLinesMakesNoLineLongerThanReadersTake) {
  StreamText lines(false, ReadFrom{});
  const Messages none;
  std::string text;
  for (std::size_t i = 0; i < 2 * limits::blanks_per_line_max; ++i) text += lines.of(none);
  EXPECT_EQ(text, std::string(limits::blanks_per_line_max, ' '));
  const Packet one = messages(0, {"a"});
  EXPECT_THAT(lines.of(std::get<Messages>(one)), StartsWith("{"));
  EXPECT_EQ(lines.of(none), " ");
}

TEST_F(MessagesTest, AnOldClientReadsUpToTheEndOfTheConnection) {
  service.pieces = {messages(0, {"a"}), End{1, "caught-up"}};
  connect();
  send("GET /v1/messages HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
  ASSERT_TRUE(wait_for_end());
  EXPECT_EQ(count("chunked"), 0U);
  EXPECT_TRUE(received.ends_with("\"message\":\"a\"}\n")) << received;
}

TEST_F(MessagesTest, HeadOfMessagesReadsNone) {
  connect();
  send("HEAD /v1/messages HTTP/1.1\r\nHost: x\r\n\r\nGET /healthz HTTP/1.1\r\nHost: x\r\n\r\n");
  ASSERT_TRUE(wait_for("ok\n"));
  EXPECT_THAT(received, HasSubstr("chunked\r\n\r\nHTTP/1.1 200 OK"));
  EXPECT_EQ(service.more, nullptr);
}

}  // namespace
}  // namespace bellwether::http::messages_test
