#include "tracing/exporter.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <asio/ip/tcp.hpp>
#include <asio/read_until.hpp>
#include <asio/write.hpp>
#include <future>

namespace bellwether::tracing::exporter_test {
namespace {

using namespace std::chrono_literals;
using asio::ip::tcp;
using testing::HasSubstr;

// The test is the collector. Until it takes a request, the collector hangs.
class ExporterTest : public testing::Test {
 protected:
  void start(const ExportLimits& limits) {
    const std::string url = "http://127.0.0.1:" + std::to_string(port_.local_endpoint().port());
    Exporter::Events events{[this](const std::string& text) { away_.set_value(text); },
                            [this](const std::string& text) { back_.set_value(text); }};
    exporter_ =
        std::make_unique<Exporter>(read_collector(url).value(), std::vector<Attribute>(), events, limits);
  }
  void add(int spans) {
    for (int i = 0; i < spans; ++i) exporter_->take(std::make_unique<SpanData>());
  }
  // Returns the number of spans in the next request.
  int take_request() {
    socket_ = port_.accept();
    std::string request;
    asio::read_until(socket_, asio::dynamic_buffer(request), "]}\n");
    int spans = 0;
    for (auto at = request.find("traceId"); at != std::string::npos; at = request.find("traceId", at + 1))
      ++spans;
    return spans;
  }
  void answer(std::string_view text) {
    asio::write(socket_, asio::buffer(text));
    socket_.close();
  }

  asio::io_context io_;
  tcp::acceptor port_{io_, {asio::ip::address_v4::loopback(), 0}};
  tcp::socket socket_{io_};
  std::promise<std::string> away_;
  std::promise<std::string> back_;
  std::unique_ptr<Exporter> exporter_;
};

TEST_F(ExporterTest, DropsWhatTheQueueHasNoRoomForAndSendsTheRestInBatches) {
  start({.waiting_spans_max = 6, .batch_spans_max = 3, .sends_every = 1h, .taken_within = 1h});
  add(3);
  EXPECT_EQ(take_request(), 3);
  add(10);
  EXPECT_EQ(exporter_->dropped(), 4u);
  answer("HTTP/1.1 503 Service Unavailable\r\n\r\n");
  EXPECT_THAT(away_.get_future().get(), HasSubstr("it answers 503 Service Unavailable."));
  EXPECT_EQ(take_request(), 3);
  answer("HTTP/1.1 200 OK\r\n\r\n");
  EXPECT_EQ(take_request(), 3);
  EXPECT_THAT(back_.get_future().get(), HasSubstr("accepts spans again"));
  EXPECT_EQ(exporter_->sent(), 3u);
  EXPECT_EQ(exporter_->dropped(), 7u);
}

// Spans that a collector rejected in a response with the status 200 once counted as sent.
TEST_F(ExporterTest, CountsRejectedSpansAsDroppedAndTellsTheReasonOnce) {
  start({.batch_spans_max = 3, .sends_every = 1h, .taken_within = 1h});
  for (int batch = 0; batch < 2; ++batch) {
    add(3);
    take_request();
    answer(
        "HTTP/1.1 200 OK\r\n\r\n"
        R"({"partialSuccess":{"rejectedSpans":"1","errorMessage":"too old"}})");
  }
  add(3);
  take_request();
  EXPECT_THAT(away_.get_future().get(), HasSubstr("rejects some spans (too old)"));
  EXPECT_EQ(exporter_->sent(), 4u);
  EXPECT_EQ(exporter_->dropped(), 2u);
}

TEST_F(ExporterTest, TakesACollectorThatRejectsEverySpanForAway) {
  start({.sends_every = 1ms, .taken_within = 1h});
  add(1);
  take_request();
  answer(
      "HTTP/1.1 200 OK\r\n\r\n"
      R"({"partialSuccess":{"rejectedSpans":"7","errorMessage":"over quota"}})");
  EXPECT_THAT(away_.get_future().get(), HasSubstr("accepts no spans: it rejects them (over quota)"));
  EXPECT_EQ(exporter_->sent(), 0u);
  EXPECT_EQ(exporter_->dropped(), 1u);
}

TEST_F(ExporterTest, GivesUpABatchThatGetsNoAnswer) {
  start({.sends_every = 1ms, .taken_within = 20ms});
  add(1);
  EXPECT_THAT(away_.get_future().get(), HasSubstr("does not answer in time"));
  EXPECT_EQ(exporter_->dropped(), 1u);
}

TEST_F(ExporterTest, NamesTheUsualPortsIfTheAnswerIsNoHttp) {
  start({.sends_every = 1ms, .taken_within = 1h});
  add(1);
  take_request();
  answer(std::string_view("\0\0\0\4\0\0\0\0\0", 9));
  EXPECT_THAT(away_.get_future().get(), HasSubstr("4318"));
}

TEST_F(ExporterTest, SendsAtOnceInAHurryAndEndsWithoutTheAnswer) {
  start({.sends_every = 1h, .taken_within = 1h});
  add(2);
  exporter_->hurry();
  EXPECT_EQ(take_request(), 2);
  exporter_.reset();
}

}  // namespace
}  // namespace bellwether::tracing::exporter_test
