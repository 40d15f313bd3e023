// Datagrams at a port that syslog shares with DNS, at a node that responds as the test says.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <asio/buffer.hpp>
#include <optional>
#include <string>
#include <vector>

#include "api/syslog/server.hpp"
#include "api/syslog/udp_socket.hpp"
#include "fixture.hpp"
#include "protocol/error_answer.hpp"

namespace bellwether::syslog::udp_test {
namespace {

using asio::ip::udp;
using namespace std::string_literals;
using testing::Each;
using testing::ElementsAre;
using testing::HasSubstr;

class SyslogUdp : public testing::Test {
 protected:
  void TearDown() override { service_.answers.clear(); }

  void open() {
    server_.emplace(service_, io_.get_executor(), settings_);
    ASSERT_FALSE(server_->open_udp(dns_.local_endpoint(), &dns_));
  }
  void send(std::string_view datagram) { sender_.send_to(asio::buffer(datagram), dns_.local_endpoint()); }
  bool run(const std::function<bool()>& condition) { return run_until(io_, condition); }
  bool has_refused(std::size_t count) {
    return run([&] { return service_.refused.size() == count; });
  }
  bool has_appended(std::size_t count) {
    return run([&] { return service_.appended.size() == count; });
  }
  bool has_stored_all() {
    return run([&] { return !server_->has_input(); });
  }
  std::string next_query() {
    if (!run([&] { return dns_.available() > 0; })) return "none";
    std::string query(dns_.available(), '\0');
    dns_.receive(asio::buffer(query));
    return query;
  }

  FakeService service_;
  asio::io_context io_{1};
  udp::socket dns_{io_, {asio::ip::address_v4::loopback(), 0}};
  udp::socket sender_{io_, udp::v4()};
  Settings settings_{.udp = {.stores = true}};
  std::optional<Server> server_;
};

TEST_F(SyslogUdp, EachDatagramIsOneRecordWithoutItsFinalLineBreak) {
  service_.answer = Appended{0, 1};
  settings_.topic = "machines";
  open();
  const std::string largest = "<13>" + std::string(65'503, 'x');
  for (const std::string& datagram : {"<13>two\nlines\r\n"s, "<14>of Python\0"s, largest}) send(datagram);
  ASSERT_TRUE(has_stored_all());
  EXPECT_THAT(service_.records(), ElementsAre("<13>two\nlines", "<14>of Python", largest));
  EXPECT_EQ(service_.appended[0].to.log, "machines");
}

TEST_F(SyslogUdp, OnlyDatagramsThatBeginWithAPriorityAreTakenFromDns) {
  service_.answer = Appended{0, 1};
  open();
  const std::vector<std::string> records{"<0>", "<9>a", "<10>a", "<99>a", "<190>a", "<999>"};
  for (const std::string& record : records) {
    EXPECT_TRUE(begins_with_priority(record)) << record;
    send(record);
  }
  // The first of these is the header of a query whose id happens to be "<1".
  for (const std::string other : {"<1\1\1", "<", "<1", "<12", "<123", "<>a", "<1234>", "</>a", "<:>a", "<1/>",
                                  "<1:>", "<12/>", "<12:>", "=13>a"}) {
    EXPECT_FALSE(begins_with_priority(other)) << other;
    send(other);
    EXPECT_EQ(next_query(), other);
  }
  ASSERT_TRUE(has_stored_all());
  EXPECT_EQ(service_.records(), records);
}

TEST_F(SyslogUdp, AFloodIsStoredOrCountedAndCostsNoQuery) {
  constexpr std::size_t datagrams = 1'000;
  service_.answer = Appended{0, 1};
  open();
  const std::string record = "<13>" + std::string(16'000, 'x');
  for (std::size_t sent = 0; sent < datagrams; ++sent) send(record);
  send("query");
  EXPECT_EQ(next_query(), "query");
  ASSERT_TRUE(has_stored_all());
  EXPECT_EQ(service_.records().size() + service_.refused.size(), datagrams);
  EXPECT_THAT(service_.refused, Each(ErrorCode::busy));
  EXPECT_THAT(service_.warnings, ElementsAre(HasSubstr("net.core.rmem_max")));
}

TEST_F(SyslogUdp, TheQueueKeepsItsOrderThroughRetriesAndCountsWhatOverflows) {
  settings_.udp.queue_bytes_max = 3 * Records::bytes_for("<13>a");
  open();
  send("<13>a");
  ASSERT_TRUE(has_appended(1));
  for (const char* record : {"<13>b", "<13>c", "<13>d", "<13>e"}) send(record);
  ASSERT_TRUE(has_refused(2));
  service_.answer = Appended{0, 1};
  service_.answer_next(refusal(ErrorCode::no_leader, "nobody leads"));
  ASSERT_TRUE(has_stored_all());
  EXPECT_THAT(service_.records(), ElementsAre("<13>a", "<13>a", "<13>b", "<13>c"));
  EXPECT_THAT(service_.refused, ElementsAre(ErrorCode::busy, ErrorCode::busy));
  EXPECT_THAT(service_.warnings, ElementsAre(HasSubstr("the queue is full"), HasSubstr("nobody leads")));
}

TEST_F(SyslogUdp, RecordsThatTheTopicRefusesAreCountedAndHoldUpNoOthers) {
  open();
  send("<13>a");
  ASSERT_TRUE(has_appended(1));
  send("<13>b");
  service_.answer_next(refusal(ErrorCode::too_large, "the topic takes less"));
  ASSERT_TRUE(has_appended(2));
  EXPECT_THAT(service_.records(), ElementsAre("<13>a", "<13>b"));
  EXPECT_THAT(service_.refused, ElementsAre(ErrorCode::too_large));
  EXPECT_THAT(service_.warnings, ElementsAre(HasSubstr("the topic takes less")));
}

TEST_F(SyslogUdp, WithoutTheFlagDatagramsAreCountedAndTheLogNamesItOnceForAllSenders) {
  settings_.udp.stores = false;
  open();
  send("<13>a");
  sender_ = udp::socket(io_, {asio::ip::make_address("127.0.0.2"), 0});
  send("<13>b");
  ASSERT_TRUE(has_refused(2));
  EXPECT_THAT(service_.refused, Each(ErrorCode::not_built));
  EXPECT_THAT(service_.warnings, ElementsAre(HasSubstr("--syslog-udp")));
  EXPECT_THAT(service_.records(), ElementsAre());
  EXPECT_EQ(dns_.available(), 0U);
}

TEST_F(SyslogUdp, ASecuredNodeTakesOnlyTheNamedNetworks) {
  service_.answer = Appended{0, 1};
  settings_.udp.senders = {*transport::Network::read("127.0.0.2")};
  open();
  send("<13>a");
  sender_ = udp::socket(io_, {asio::ip::make_address("127.0.0.2"), 0});
  send("<13>b");
  ASSERT_TRUE(has_stored_all());
  EXPECT_THAT(service_.records(), ElementsAre("<13>b"));
  EXPECT_THAT(service_.refused, ElementsAre(ErrorCode::refused));
  EXPECT_THAT(service_.warnings, ElementsAre(HasSubstr("--syslog-from")));
}

TEST_F(SyslogUdp, ADrainStoresWhatTheSocketHoldsAndCountsLaterDatagrams) {
  service_.answer = Appended{0, 1};
  settings_.drained_within = std::chrono::hours(1);
  open();
  const std::vector<std::string> records(100, "<13>a");
  for (const std::string& record : records) send(record);
  bool is_drained = false;
  transport::start_coroutine(io_.get_executor(), server_->drain(), [&](const auto&) { is_drained = true; });
  ASSERT_TRUE(run([&] { return is_drained; }));
  send("<13>late");
  ASSERT_TRUE(has_refused(1));
  EXPECT_EQ(service_.records(), records);
  EXPECT_THAT(service_.refused, ElementsAre(ErrorCode::leaving));
}

TEST_F(SyslogUdp, AStopCountsAndLogsTheQueue) {
  open();
  send("<13>a");
  ASSERT_TRUE(has_appended(1));
  server_->stop();
  EXPECT_THAT(service_.refused, ElementsAre(ErrorCode::leaving));
  EXPECT_THAT(service_.warnings, ElementsAre(HasSubstr("drops up to 1 received records")));
}

}  // namespace
}  // namespace bellwether::syslog::udp_test
