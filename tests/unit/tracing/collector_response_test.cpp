#include "tracing/collector_response.hpp"

#include <gtest/gtest.h>

namespace bellwether::tracing::collector_response_test {
namespace {

const std::string ok = "HTTP/1.1 200 OK\r\n";

transport::HttpResponseParser parsed(const std::string& bytes) {
  transport::HttpResponseParser parser;
  parser.add(bytes);
  return parser;
}

TEST(CollectorResponse, CountsRejectedSpansInEverySpelling) {
  for (const char* body : {R"({"partialSuccess":{"rejectedSpans":"3","errorMessage":"over quota"}})",
                           R"({"partial_success": {"error_message" : "over quota", "rejected_spans": 3}})"}) {
    const Rejection rejection = verdict_of(parsed(ok + "\r\n" + body).response()).value();
    EXPECT_EQ(rejection.spans, 3U) << body;
    EXPECT_EQ(rejection.reason, "over quota") << body;
  }
}

TEST(CollectorResponse, RejectsNothingWithoutACount) {
  for (const char* body :
       {"", "{}", R"({"partialSuccess":{}})", R"({"partialSuccess":7})",
        R"({"partialSuccess":{"rejectedSpans":-1}})", R"({"partialSuccess":{"rejectedSpans")",
        R"({"partialSuccess":{"errorMessage":"no \"rejectedSpans\":5"}})"})
    EXPECT_EQ(verdict_of(parsed(ok + "\r\n" + body).response()).value().spans, 0U) << body;
}

TEST(CollectorResponse, IsNoWebPage) {
  for (const char* rest :
       {"Content-Type: text/html; charset=utf-8\r\n\r\n", "\r\n <html>", "\r\nPlease log in"})
    EXPECT_FALSE(verdict_of(parsed(ok + rest).response())) << rest;
  EXPECT_TRUE(verdict_of(parsed(ok + "Content-Type: application/x-protobuf\r\n\r\n\n\2\10\1").response()));
}

TEST(CollectorResponse, IsCompleteWithItsBody) {
  for (const std::string& response :
       {ok + "content-LENGTH: 39\r\n\r\n{\"partialSuccess\":{\"rejectedSpans\":12}}",
        ok + "Transfer-Encoding: "
             "chunked\r\n\r\n17\r\n{\"partialSuccess\":{\"rej\r\n10\r\nectedSpans\":12}}\r\n0\r\n\r\n"}) {
    for (std::size_t size = 0; size < response.size(); ++size)
      EXPECT_FALSE(has_verdict(parsed(response.substr(0, size)))) << response.substr(0, size);
    EXPECT_TRUE(has_verdict(parsed(response)));
    EXPECT_EQ(verdict_of(parsed(response).response()).value().spans, 12U);
  }
}

TEST(CollectorResponse, NeedsNoBodyThatCouldNotChangeTheVerdict) {
  EXPECT_TRUE(has_verdict(parsed("HTTP/1.1 204 No Content\r\n\r\n")));
  EXPECT_TRUE(has_verdict(parsed("HTTP/1.1 503 Service Unavailable\r\nContent-Length: 9\r\n\r\n")));
  EXPECT_FALSE(has_verdict(parsed(ok + "\r\n")));
}

}  // namespace
}  // namespace bellwether::tracing::collector_response_test
