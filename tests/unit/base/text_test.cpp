#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "base/file_text.hpp"
#include "base/json_text.hpp"
#include "base/percent.hpp"
#include "base/utc_text.hpp"
#include "base/utf8.hpp"

namespace bellwether::text_test {
namespace {

using namespace std::string_literals;

TEST(Utf8, HasNoOverlongFormSurrogateOrCutCharacter) {
  for (const char* text : {"", "a", "é", "€", "\xF4\x8F\xBF\xBF"}) EXPECT_TRUE(is_utf8(text)) << text;
  for (const char* bytes :
       {"\x80", "\xC0\xAF", "\xE0\x9F\xBF", "\xED\xA0\x80", "\xF4\x90\x80\x80", "a\xE2\x82"})
    EXPECT_FALSE(is_utf8(bytes)) << bytes;
  EXPECT_EQ(as_utf8("é\xE2\x82z"), "é\uFFFD\uFFFDz");
}

TEST(FileText, IsTheSameInEachEncodingThatHasAMark) {
  for (const std::string& saved :
       {"é€😀\n"s, "\xEF\xBB\xBFé€😀\n"s, "\xFF\xFE\xE9\0\xAC\x20\x3D\xD8\0\xDE\n\0"s,
        "\xFE\xFF\0\xE9\x20\xAC\xD8\x3D\xDE\0\0\n"s,
        "\xFF\xFE\0\0\xE9\0\0\0\xAC\x20\0\0\0\xF6\x01\0\n\0\0\0"s})
    EXPECT_EQ(text_of_file(saved).value(), "é€😀\n");
  EXPECT_EQ(text_of_file("\xFF\xFE").value(), "");
  EXPECT_EQ(text_of_file("\xFF\xFE\xAC\x20\xAC\x20\xAC\x20\xAC\x20").value(), "€€€€");
}

TEST(FileText, IsNotGuessedWithoutAMark) {
  for (const std::string& bytes : {"a\0b\0"s, "caf\xE9"s, "\xFF"s, ""s})
    EXPECT_EQ(text_of_file(bytes).value(), bytes);
}

TEST(FileText, ThatContradictsItsMarkIsRefused) {
  for (const std::string& bytes : {"\xFF\xFEh\0i"s, "\xFF\xFE\x3D\xD8h\0"s})
    EXPECT_THAT(text_of_file(bytes).error().what, testing::StartsWith("begins as UTF-16, but"));
}

TEST(JsonEscaped, IsValidInsideAString) {
  EXPECT_EQ(json_escaped("say \"hi\"\\\n\x01"), "say \\\"hi\\\"\\\\\\n\\u0001");
  EXPECT_EQ(json_escaped("a\xFFz"), "a\uFFFDz");
}

TEST(PercentDecoded, LeavesWhatIsNoEscape) {
  EXPECT_EQ(percent_decoded("2026-12-18T10%3A00%3a00Z"), "2026-12-18T10:00:00Z");
  EXPECT_EQ(percent_decoded("100%zz%41"), "100%zzA");
  for (const char* text : {"%", "%4", "%-0", "%+1", "a+b"}) EXPECT_EQ(percent_decoded(text), text);
}

TEST(UtcText, DropsTheMilliseconds) {
  EXPECT_EQ(utc_text(1'797'588'000'999, "%a %F %T"), "Fri 2026-12-18 10:00:00");
}

}  // namespace
}  // namespace bellwether::text_test
