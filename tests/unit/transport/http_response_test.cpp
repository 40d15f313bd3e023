#include "transport/http_response.hpp"

#include <gtest/gtest.h>

#include <string>

namespace bellwether::transport::http_response_test {
namespace {

const std::string with_length =
    "HTTP/1.1 404 Not Found\r\ncontent-LENGTH: 5 \r\nX-Consul-Index: 7\r\n\r\nhello";
const std::string chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: Chunked\r\n\r\n";
const std::string interim = "HTTP/1.1 100 Continue\r\n\r\n";

HttpResponseParser parsed(const std::string& bytes, bool has_body = true) {
  HttpResponseParser parser(has_body);
  parser.add(bytes);
  return parser;
}

TEST(HttpResponseParser, AResponseIsCompleteWithItsLastByteWhereverItWasCut) {
  for (const auto& [text, body] :
       {std::pair{with_length, "hello"},
        {interim + with_length, "hello"},
        {"HTTP/1.0 200\nContent-Length:2\n\nhi", "hi"},
        {"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n", ""},
        {chunked + "3;a=b\r\nhel\r\nA\r\nlo\r\n0\r\n\r\n!\r\n0\r\nTrailer: 1\r\n\r\n",
         "hello\r\n0\r\n\r\n!"}}) {
    for (std::size_t cut = 0; cut < text.size(); ++cut) {
      HttpResponseParser parser = parsed(text.substr(0, cut));
      EXPECT_TRUE(parser.needs_input()) << text.substr(0, cut);
      HttpResponseParser broken_off = parser;
      broken_off.end();
      EXPECT_TRUE(broken_off.is_malformed()) << text.substr(0, cut);
      parser.add(text.substr(cut));
      EXPECT_TRUE(parser.is_complete()) << text.substr(0, cut);
      EXPECT_EQ(parser.unparsed(), "");
      EXPECT_EQ(parser.response().body, body);
    }
  }
}

TEST(HttpResponseParser, TheStatusAndTheHeadersOfTheFinalResponseAreKept) {
  const HttpResponse response = parsed(interim + with_length).response();
  EXPECT_EQ(response.status, 404);
  EXPECT_EQ(status_text_of(response), "404 Not Found");
  EXPECT_EQ(header_of(response, "X-Consul-Index"), "7");
  EXPECT_EQ(header_of(response, "X-Consul"), "");
}

TEST(HttpResponseParser, ABodyWithoutALengthEndsWithItsConnection) {
  HttpResponseParser parser = parsed("HTTP/1.0 503 Busy\r\n\r\nno");
  EXPECT_TRUE(parser.needs_input());
  parser.end();
  EXPECT_TRUE(parser.is_complete());
  EXPECT_EQ(parser.response().body, "no");
}

TEST(HttpResponseParser, SomeResponsesHaveNoBody) {
  EXPECT_TRUE(parsed("HTTP/1.1 204 No Content\r\n\r\n").is_complete());
  EXPECT_TRUE(parsed("HTTP/1.1 304 Not Modified\r\nContent-Length: 9\r\n\r\n").is_complete());
  EXPECT_TRUE(parsed("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n", false).is_complete());
}

TEST(HttpResponseParser, OtherInputIsLeftToTheCaller) {
  EXPECT_EQ(parsed(with_length + "H").unparsed(), "H");
  EXPECT_EQ(parsed("{}\n").unparsed(), "{}\n");
}

TEST(HttpResponseParser, AMalformedHeadHasNoStatus) {
  for (const char* text : {"220 mail.example ESMTP\r\n", "x", "\r\n", "HTTP/1.\n\n", "HTTP/1.\nA: 200\n\n",
                           "HTTP/1.1 20 OK\r\n\r\n", "HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n",
                           "HTTP/1.1 200 OK\r\nContent-Length: 99999999999999999999\r\n\r\n"}) {
    EXPECT_TRUE(parsed(text).is_malformed()) << text;
    EXPECT_EQ(parsed(text).response().status, 0) << text;
  }
}

TEST(HttpResponseParser, AMalformedChunkIsAnError) {
  for (const char* chunks : {"x\r\n", "\r\n", "1\r\nab\r\n", "10000000000000000\r\n"})
    EXPECT_TRUE(parsed(chunked + chunks).is_malformed()) << chunks;
}

TEST(HttpResponseParser, TheHeadAndEachLineAreBounded) {
  for (const auto& [first, repeated] : {std::pair<std::string, std::string>{"HTTP/1.1 200 ", "xxxxxxxx"},
                                        {"HTTP/1.1 200 OK\r\n", "A: b\r\n"},
                                        {"", interim},
                                        {chunked, "00000000"}}) {
    HttpResponseParser parser = parsed(first);
    for (std::size_t size = 0; size < 100'000; size += repeated.size()) parser.add(repeated);
    EXPECT_TRUE(parser.is_malformed()) << repeated;
  }
}

}  // namespace
}  // namespace bellwether::transport::http_response_test
