// What a session holds counts in the node's budget, and what happens when it has to give way.
#include "api/http/session.hpp"
#include "base/little_endian.hpp"
#include "fixture.hpp"

namespace bellwether::http::memory_test {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr std::size_t mib = 1024 * 1024;

class SessionMemory : public SessionTest {
 protected:
  void begin_body(std::size_t sent) {
    send("POST /v1/messages HTTP/1.1\r\nHost: x\r\nContent-Length: 8000000\r\n\r\n" + std::string(sent, 'x'));
  }
  // As run(), for one that never reads.
  bool run_unread(const std::function<bool()>& condition) {
    const auto end = std::chrono::steady_clock::now() + milliseconds(20'000);
    while (!condition() && std::chrono::steady_clock::now() < end) {
      io.restart();
      io.run_one_for(milliseconds(10));
    }
    return condition();
  }
  static Packet one_message_of(std::size_t bytes) {
    std::string body(4 + bytes, 'x');
    store_little_endian(reinterpret_cast<std::byte*>(body.data()), static_cast<std::uint32_t>(bytes));
    Messages made;
    made.count = 1;
    made.times_ms.push_back(0);
    made.body.push_back(Bytes::copy_of(body));
    return made;
  }
};

TEST_F(SessionMemory, OnlyWhatHasComeOfALargeBodyCounts) {
  connect();
  begin_body(300'000);
  ASSERT_TRUE(run([&] { return memory->held_bytes() >= 300'000; }));
  EXPECT_LT(memory->held_bytes(), 302'000U);
}

TEST_F(SessionMemory, ABodyThatIsWholeCountsNoMore) {
  connect();
  send("POST /v1/messages HTTP/1.1\r\nHost: x\r\nContent-Length: 300000\r\n\r\n" + std::string(300'000, 'x'));
  ASSERT_TRUE(run([&] { return service.appended.size() == 1; }));
  EXPECT_EQ(service.appended[0].messages.size(), 300'004U);
  EXPECT_EQ(memory->held_bytes(), 0U);
}

TEST_F(SessionMemory, ABodyThatDoesNotComeOnIsAnsweredBusyWhenItHasToGiveWay) {
  limits.clients_bytes_max = mib;
  connect();
  begin_body(600'000);
  ASSERT_TRUE(run([&] { return memory->held_bytes() > 599'000; }));
  transport::MemoryBudget::Part other(memory, [] {});
  other.hold(600'000);
  EXPECT_EQ(memory->held_bytes(), 600'000U);
  ASSERT_TRUE(wait_for_end());
  EXPECT_THAT(received, StartsWith("HTTP/1.1 429 "));
  EXPECT_THAT(received, HasSubstr("Retry-After: 1\r\n"));
  EXPECT_THAT(received, HasSubstr("\"code\":\"busy\""));
  EXPECT_EQ(service.refused, std::vector<ErrorCode>{ErrorCode::busy});
  EXPECT_TRUE(service.appended.empty());
}

TEST_F(SessionMemory, AReaderThatTakesNothingIsClosedWhenItHasToGiveWay) {
  limits.clients_bytes_max = 24 * mib;
  service.pieces.push_back(one_message_of(16 * mib));
  connect();
  send("GET /v1/messages HTTP/1.1\r\nHost: x\r\n\r\n");
  ASSERT_TRUE(run_unread([&] { return memory->held_bytes() > 8 * mib; }));
  transport::MemoryBudget::Part other(memory, [] {});
  other.hold(20 * mib);
  EXPECT_TRUE(run_unread([&] { return session.use_count() == 1; }));
  EXPECT_EQ(memory->held_bytes(), 20 * mib);
}

TEST_F(SessionMemory, WhatFollowsABodyInChunksIsNotKept) {
  service.answer = Appended{0, 1};
  connect();
  send("POST /v1/messages HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n");
  const std::string trailer = "Trailer: " + std::string(100'000, 'x') + "\r\n";
  for (int i = 0; i < 10; ++i) {
    send(trailer);
    ASSERT_TRUE(run([&] { return memory->held_bytes() < 2'000; }));
  }
  send("\r\n");
  EXPECT_TRUE(wait_for("\"count\":1"));
}

}  // namespace
}  // namespace bellwether::http::memory_test
