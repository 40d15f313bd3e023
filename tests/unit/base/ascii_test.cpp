#include "base/ascii.hpp"

#include <gtest/gtest.h>

namespace bellwether::ascii_test {
namespace {

TEST(Ascii, OnlyLettersHaveACase) {
  EXPECT_EQ(ascii::lower_case("@AZ[`az{09Ä"), "@az[`az{09Ä");
  EXPECT_TRUE(ascii::equals_ignoring_case("Content-length", "content-LENGTH"));
  EXPECT_FALSE(ascii::equals_ignoring_case("[", "{"));
  EXPECT_FALSE(ascii::equals_ignoring_case("host", "hosts"));
}

TEST(Ascii, NeighboursOfLettersAndDigitsAreNotAlphanumeric) {
  for (const char c : std::string_view("09AZaz")) EXPECT_TRUE(ascii::is_alphanumeric(c)) << c;
  for (const char c : std::string_view("/:@[`{Ä")) EXPECT_FALSE(ascii::is_alphanumeric(c)) << c;
}

TEST(Ascii, TrimRemovesTheGivenBlanksAtBothEnds) {
  EXPECT_EQ(ascii::trim(" \ta b\r "), "a b\r");
  EXPECT_EQ(ascii::trim(" a b\r ", " \r"), "a b");
  EXPECT_EQ(ascii::trim(" \t"), "");
  EXPECT_EQ(ascii::trim({}), "");
}

}  // namespace
}  // namespace bellwether::ascii_test
