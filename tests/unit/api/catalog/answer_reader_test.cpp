// Answers of HTTP servers as a check reads them, whole and byte by byte.
#include "api/catalog/answer_reader.hpp"

#include <gtest/gtest.h>

namespace bellwether::catalog {
namespace {

struct Answer {
  int status = 0;
  std::string text;
  std::string body;
  bool is_complete = false;
};

Answer read(std::string_view bytes, bool has_body = true) {
  Answer whole;
  for (const std::size_t piece : {bytes.size(), std::size_t{1}}) {
    AnswerReader reader(has_body);
    for (std::size_t at = 0; at < bytes.size(); at += piece) reader.read(bytes.substr(at, piece));
    Answer answer{reader.status(), reader.text(), {}, reader.is_complete()};
    answer.body = reader.take_body();
    if (piece == 1) {
      EXPECT_EQ(answer.body, whole.body);
      EXPECT_EQ(answer.text, whole.text);
    }
    whole = answer;
  }
  return whole;
}

TEST(AnswerReader, ReadsBodiesOfAllKinds) {
  const Answer sized = read("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi");
  EXPECT_EQ(sized.text, "200 OK");
  EXPECT_EQ(sized.body, "hi");
  EXPECT_TRUE(sized.is_complete);
  EXPECT_EQ(read("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\n\r\n").body, "hi");
  const Answer endless = read("HTTP/1.0 503 Busy\r\n\r\nno");
  EXPECT_EQ(endless.status, 503);
  EXPECT_EQ(endless.body, "no");
  EXPECT_FALSE(endless.is_complete) << "the body goes on until the server closes the connection";
}

TEST(AnswerReader, PassesOverAnInterimAnswerAndNeedsNoBodyOfAHead) {
  EXPECT_EQ(read("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n").text, "204 No Content");
  EXPECT_TRUE(read("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n", false).is_complete);
}

TEST(AnswerReader, KeepsTheBeginningOfALongBody) {
  const Answer answer = read("HTTP/1.1 200 OK\r\n\r\n" + std::string(10'000, 'x'));
  EXPECT_EQ(answer.body.size(), AnswerReader::body_bytes_max);
  EXPECT_TRUE(answer.is_complete);
}

TEST(AnswerReader, WhatIsNoHttpHasNoStatus) {
  const Answer answer = read("220 mail.example ESMTP\r\n");
  EXPECT_EQ(answer.status, 0);
  EXPECT_TRUE(answer.is_complete);
}

}  // namespace
}  // namespace bellwether::catalog
