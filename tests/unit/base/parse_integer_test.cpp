#include "base/parse_integer.hpp"

#include <gtest/gtest.h>

#include <cstdint>

namespace bellwether::parse_integer_test {
namespace {

TEST(ParseInteger, TheWholeTextHasToBeAnInteger) {
  EXPECT_EQ(parse_integer<int>("010"), 10);
  EXPECT_EQ(parse_integer<int>("fF", 16), 255);
  for (const char* text : {"", "-", "+1", " 1", "1 ", "1.0", "0x1"})
    EXPECT_FALSE(parse_integer<int>(text)) << text;
}

TEST(ParseInteger, TheIntegerHasToFitTheType) {
  EXPECT_EQ(parse_integer<std::uint64_t>("18446744073709551615"), UINT64_MAX);
  EXPECT_FALSE(parse_integer<std::uint64_t>("18446744073709551616"));
  EXPECT_EQ(parse_integer<std::int16_t>("-32768"), INT16_MIN);
  EXPECT_FALSE(parse_integer<std::int16_t>("-32769"));
  EXPECT_FALSE(parse_integer<unsigned>("-0"));
}

TEST(ParseInteger, ALeadingIntegerMayBeFollowedByAnything) {
  EXPECT_EQ(leading_integer<int>("-12 ms"), -12);
  EXPECT_EQ(leading_integer<int>("1f:", 16), 31);
  for (const char* text : {"", "x1", "-1", "65537"})
    EXPECT_EQ(leading_integer<std::uint16_t>(text), 0) << text;
}

}  // namespace
}  // namespace bellwether::parse_integer_test
