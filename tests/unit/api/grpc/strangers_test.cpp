// What a connection may use before one of its calls has shown a token.
#include <gtest/gtest.h>

#include "api/grpc/limits.hpp"
#include "fixture.hpp"

namespace bellwether::grpc::strangers_test {
namespace {

class Http2Strangers : public testing::Test {
 protected:
  void begin(transport::Standing::Kind kind) {
    Multiplexer::Events events;
    events.on_output = [] {};
    events.on_end_set = [](auto) {};
    events.on_known = [](auto) {};
    events.on_finished = [](auto, auto) {};
    Client by;
    by.standing.kind = kind;
    server = std::make_unique<Multiplexer>(service, std::move(by), 64 * limits::mib, std::move(events));
    client = std::make_unique<TestClient>();
    exchange();
  }
  void exchange() {
    for (bool is_quiet = false; !is_quiet;) {
      const std::string asked = client->output();
      server->receive(asked, Request::Clock::now());
      is_quiet = !answer() && asked.empty();
    }
  }
  bool answer() {
    ByteQueue output;
    server->flush(output);
    const bool has_answered = !output.is_empty();
    while (!output.is_empty()) {
      const asio::const_buffer buffer = output.buffers().front();
      EXPECT_TRUE(client->receive({static_cast<const char*>(buffer.data()), buffer.size()}));
      output.drop(buffer.size());
    }
    return has_answered;
  }

  std::shared_ptr<TestService> service = std::make_shared<TestService>();
  std::unique_ptr<Multiplexer> server;
  std::unique_ptr<TestClient> client;
};

TEST_F(Http2Strangers, HaveFewCallsAtOnceUntilOneShowsAToken) {
  begin(transport::Standing::Kind::stranger);
  for (int i = 0; i < 100; ++i) client->call("/test/Hold", "");
  exchange();
  EXPECT_EQ(service->alive, static_cast<int>(limits::stranger_streams_max));
  service->held.front()->introduce({});
  exchange();
  EXPECT_EQ(service->alive, 100);
  begin(transport::Standing::Kind::program);
  for (int i = 0; i < 100; ++i) client->call("/test/Hold", "");
  exchange();
  EXPECT_EQ(service->alive, 100);  // those of the first connection are over
}

// HPACK makes 16 KiB out of a few bytes, and such a call can last for as long as its client likes.
TEST_F(Http2Strangers, ACallKeepsNothingOfItsMetadata) {
  begin(transport::Standing::Kind::program);
  std::size_t seen = 0;
  service->on_open = [&](Call& call) { seen = call.request().metadata.bytes(); };
  const std::size_t before = server->held_bytes();
  client->call("/test/Hold", "", {{"long", std::string(15'000, 'x')}});
  exchange();
  EXPECT_GT(seen, 15'000U);
  EXPECT_EQ(service->held.front()->request().metadata.bytes(), 0U);
  EXPECT_LT(server->held_bytes(), before + 5'000);
}

TEST_F(Http2Strangers, ALongNameOfAMethodIsNotRepeated) {
  begin(transport::Standing::Kind::stranger);
  const auto stream = client->ask("/test/Unknown", "", {{":path", "/test/Unknown"}, {"x", "y"}});
  const auto other = client->ask("/nowhere/" + std::string(15'000, 'x'), "");
  service->on_open = [](Call& call) { call.finish({Code::not_found, "short"}); };
  exchange();
  EXPECT_EQ(client->answers[stream].headers["grpc-message"], "there is no method /test/Unknown");
  EXPECT_LT(client->answers[other].headers["grpc-message"].size(), 300U);
}

}  // namespace
}  // namespace bellwether::grpc::strangers_test
