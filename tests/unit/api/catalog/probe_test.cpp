// What a check sees from where it looks, and what it must not reach. All connections are to an acceptor of the test's own.
#include "api/catalog/probe.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/write.hpp>
#include <exception>

#include "transport/look_up.hpp"

namespace bellwether::catalog {
namespace {

using testing::HasSubstr;
using transport::Reach;

class ProbeTest : public testing::Test {
 protected:
  Finding look(const Vantage& vantage, Check::Kind kind = Check::Kind::tcp) {
    Check check;
    check.kind = kind;
    check.method = "GET";
    check.target = std::string(kind == Check::Kind::http ? "http://" : "") + host + ":" +
                   std::to_string(open.local_endpoint().port());
    check.timeout_ms = 5'000;
    Finding found;
    asio::co_spawn(io, probe(check, vantage, workers), [&](const std::exception_ptr&, Finding finding) {
      found = std::move(finding);
      io.stop();
    });
    io.restart();
    io.run();
    return found;
  }
  // The server keeps the connection open, so the check has to know by itself when it has read enough.
  Finding look_at_response(const std::string& response) {
    asio::ip::tcp::socket server(io);
    open.async_accept(server, [&](std::error_code) { asio::write(server, asio::buffer(response)); });
    return look({Reach::own, "127.0.0.1", {}}, Check::Kind::http);
  }
  bool was_reached() {
    std::error_code error;
    open.non_blocking(true);
    const auto socket = open.accept(error);
    return !error;
  }

  std::string host = "127.0.0.1";
  service::WorkService workers;
  asio::io_context io{1};
  asio::ip::tcp::acceptor open{io, {asio::ip::address_v4::loopback(), 0}};
};

TEST_F(ProbeTest, AClientOnThisMachineMayNameItsPorts) {
  EXPECT_EQ(look({Reach::own, "127.0.0.1", {}}).health, Health::passing);
  EXPECT_TRUE(was_reached());
}

TEST_F(ProbeTest, AnHttpCheckShowsTheStatusAndTheBeginningOfTheBody) {
  const Finding found = look_at_response("HTTP/1.0 200 OK\r\n\r\n" + std::string(10'000, 'x'));
  EXPECT_EQ(found.health, Health::passing);
  EXPECT_THAT(found.output, testing::EndsWith(": 200 OK Output: " + std::string(4096, 'x')));
}

TEST_F(ProbeTest, AnHttpCheckOfAnotherProtocolIsCritical) {
  const Finding found = look_at_response("220 mail.example ESMTP\r\n");
  EXPECT_EQ(found.health, Health::critical);
  EXPECT_THAT(found.output, HasSubstr("no HTTP response"));
}

TEST_F(ProbeTest, AClientFromElsewhereOrFromNowhereMayNot) {
  for (const char* client : {"192.0.2.1", "0.0.0.0", ""}) {  // RFC 5737: nobody has the first one
    EXPECT_EQ(look({Reach::own, client, {}}).health, Health::critical) << client;
    EXPECT_FALSE(was_reached()) << client;
  }
}

TEST_F(ProbeTest, LoopbackOfAnAbsentMemberIsAnotherMachine) {
  const Finding found = look({Reach::any, "127.0.0.1", "node 3"});
  EXPECT_EQ(found.health, Health::critical);
  EXPECT_THAT(found.output, HasSubstr("only node 3 can reach 127.0.0.1"));
  EXPECT_FALSE(was_reached());
}

// The first address once got the whole timeout. A listener whose queue is full drops further connection attempts.
TEST_F(ProbeTest, AnAddressThatDropsPacketsDoesNotHideTheNextOne) {
  const asio::ip::tcp::endpoint silent(asio::ip::make_address("127.0.0.2"), open.local_endpoint().port());
  asio::ip::tcp::acceptor full(io, silent);
  full.listen(0);
  asio::ip::tcp::socket filler(io);
  filler.connect(silent);
  host = "web.test";
  transport::LookUps::of(io.get_executor()).use([silent](const std::string&) {
    return transport::LookUps::Answer{{}, {silent.address(), asio::ip::address_v4::loopback()}};
  });
  EXPECT_EQ(look({Reach::own, "127.0.0.1", {}}).health, Health::passing);
  EXPECT_TRUE(was_reached());
}

}  // namespace
}  // namespace bellwether::catalog
