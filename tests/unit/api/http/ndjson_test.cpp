#include "api/native/ndjson.hpp"

#include <gtest/gtest.h>

#include <string>

#include "api/http/limits.hpp"

namespace bellwether::http::ndjson_test {
namespace {

int refused(const std::string& body) {
  const auto split = split_lines(body);
  return std::holds_alternative<Refusal>(split) ? std::get<Refusal>(split).status : 0;
}

TEST(Ndjson, ALineIsAMessageAsItStands) {
  for (const std::string body : {"{\"a\":1}\nnot json\n", "\n{\"a\":1}\n\n\nnot json"}) {
    const auto split = split_lines(body);
    ASSERT_TRUE(std::holds_alternative<Lines>(split));
    const auto& lines = std::get<Lines>(split);
    EXPECT_EQ(lines.count, 2U);
    EXPECT_EQ(lines.messages.text(), std::string("\7\0\0\0{\"a\":1}\10\0\0\0not json", 23));
  }
}

TEST(Ndjson, ALineOfWindowsLosesItsCrAndABlankOneIsNone) {
  const auto split = split_lines("{\"n\":1}\r\n\r\na\rb\r\r\n{\"n\":2}\r");
  ASSERT_TRUE(std::holds_alternative<Lines>(split));
  EXPECT_EQ(std::get<Lines>(split).count, 3U);
  EXPECT_EQ(std::get<Lines>(split).messages.text(),
            std::string("\7\0\0\0{\"n\":1}\4\0\0\0a\rb\r\7\0\0\0{\"n\":2}", 30));
}

TEST(Ndjson, AByteOrderMarkIsNoPartOfTheFirstMessage) {
  const auto split = split_lines("\xEF\xBB\xBF{\"n\":1}\n");
  ASSERT_TRUE(std::holds_alternative<Lines>(split));
  EXPECT_EQ(std::get<Lines>(split).messages.text(), std::string("\7\0\0\0{\"n\":1}", 11));
}

TEST(Ndjson, TextInUtf16IsRefused) { EXPECT_EQ(refused(std::string("\xFF\xFEh\0\n\0", 6)), 415); }

TEST(Ndjson, ABodyWithoutALineIsRefused) {
  EXPECT_EQ(refused(""), 400);
  EXPECT_EQ(refused("\n\n"), 400);
  EXPECT_EQ(refused("\r\n\r\n"), 400);
  EXPECT_EQ(refused("\xEF\xBB\xBF"), 400);
}

TEST(Ndjson, LinesThatDoNotFitWithTheirLengthsAreRefused) {
  std::string body;
  while (body.size() < limits::body_bytes_max) body += "x\n";
  EXPECT_EQ(refused(body), 413);
  EXPECT_EQ(refused(std::string(limits::body_bytes_max, 'x')), 0);
}

}  // namespace
}  // namespace bellwether::http::ndjson_test
