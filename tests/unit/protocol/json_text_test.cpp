#include "base/json_text.hpp"

#include <gtest/gtest.h>

#include <array>
#include <nlohmann/json.hpp>
#include <optional>
#include <random>
#include <string>

#include "protocol/plain_json.hpp"

namespace bellwether::json_text_test {
namespace {

std::optional<std::string> by_nlohmann(const std::string& text) {
  try {
    return nlohmann::json(text).dump();
  } catch (const nlohmann::json::type_error&) {
    return std::nullopt;
  }
}

void compare(const std::string& text) {
  const std::string before = "before";
  std::string out = before;
  const bool is_text = append_json_text(out, text);
  const auto expected = by_nlohmann(text);
  ASSERT_EQ(is_text, expected.has_value()) << testing::PrintToString(text);
  ASSERT_EQ(out, before + expected.value_or("")) << testing::PrintToString(text);
}

TEST(JsonText, OfEveryByteAtEveryPlaceOfAWordIsAsNlohmannWritesIt) {
  for (int byte = 0; byte < 256; ++byte) {
    for (std::size_t size = 1; size <= 18; ++size) {
      for (std::size_t at = 0; at < size; ++at) {
        std::string text(size, '~');
        text[at] = static_cast<char>(byte);
        compare(text);
      }
    }
  }
  compare("");
}

TEST(JsonText, OfEveryBeginningBeyondAsciiIsAsNlohmannWritesIt) {
  const std::string edges = "\x41\x7F\x80\x8F\x90\x9F\xA0\xBF\xC0";
  for (unsigned first = 0xC0; first < 0x100; ++first) {
    for (unsigned second = 0; second < 0x100; ++second) {
      compare({static_cast<char>(first), static_cast<char>(second)});
    }
    for (const char second : edges) {
      for (const char third : edges) {
        compare({static_cast<char>(first), second, third});
        for (const char fourth : edges) compare({static_cast<char>(first), second, third, fourth});
      }
    }
  }
}

TEST(JsonText, OfLongTextsIsAsNlohmannWritesIt) {
  for (const std::size_t size : {1021U, 1022U, 1023U, 1024U, 1025U, 5000U}) {
    for (const char filler : {'\x01', '"', 'x'}) {
      compare(std::string(size, filler) + "𝄞\n");
      compare(std::string(size, filler) + "\xFF");
    }
  }
}

TEST(JsonText, OfRandomPiecesIsAsNlohmannWritesIt) {
  const std::array<std::string, 14> pieces = {"plain text of more than a word",
                                              "x",
                                              "\"",
                                              "\\",
                                              "\n",
                                              "\x01",
                                              "\x7F",
                                              "ä",
                                              "€",
                                              "𝄞",
                                              "\xFF",
                                              "\xED\xA0\x80",
                                              "\xE2\x82",
                                              "eight by"};
  std::mt19937 random(7);
  for (int i = 0; i < 20'000; ++i) {
    std::string text;
    const auto count = random() % 8;
    const auto kinds = random() % 2 == 0 ? 10 : pieces.size();  // the first ten are UTF-8
    for (unsigned piece = 0; piece < count; ++piece) text += pieces[random() % kinds];
    compare(text);
    for (char& c : text) c = static_cast<char>(random() % 256);
    compare(text);
  }
}

TEST(MessageLines, SayWhatIsNotUtf8InBase64AndTheTimeOfEach) {
  MessageLines lines;
  std::string text;
  lines.add(text, 7, 0, "a \"b\"");
  lines.add(text, 8, 0, "\xFF\x01");
  lines.add(text, 9, 1'001, "");
  EXPECT_EQ(text,
            "{\"offset\":7,\"time\":\"1970-01-01T00:00:00.000Z\",\"message\":\"a \\\"b\\\"\"}\n"
            "{\"offset\":8,\"time\":\"1970-01-01T00:00:00.000Z\",\"base64\":\"/wE=\"}\n"
            "{\"offset\":9,\"time\":\"1970-01-01T00:00:01.001Z\",\"message\":\"\"}\n");
}

}  // namespace
}  // namespace bellwether::json_text_test
