#include "base/base64.hpp"

#include <gtest/gtest.h>

#include <random>
#include <string>

namespace bellwether::base64_test {
namespace {

TEST(Base64, IsThatOfTheStandard) {  // RFC 4648, section 10
  const std::string_view bytes = "foobar";
  const std::string_view texts[] = {"", "Zg==", "Zm8=", "Zm9v", "Zm9vYg==", "Zm9vYmE=", "Zm9vYmFy"};
  for (std::size_t size = 0; size <= bytes.size(); ++size) {
    EXPECT_EQ(to_base64(bytes.substr(0, size)), texts[size]);
    EXPECT_EQ(from_base64(texts[size]), bytes.substr(0, size));
  }
}

TEST(Base64, AnyBytesComeBack) {
  std::mt19937 random(7);
  for (std::size_t size = 0; size < 100; ++size) {
    std::string bytes(size, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random());
    EXPECT_EQ(from_base64(to_base64(bytes)), bytes);
  }
}

TEST(Base64, WhatIsNoneIsSeen) {
  EXPECT_EQ(from_base64("Zm9v\r\nYg==\n"), "foob");
  for (const char* text : {"Z", "Zg", "Zg=", "Zg===", "====", "Zg==Zg==", "Z_==", "Z g=", "=Zg="})
    EXPECT_EQ(from_base64(text), std::nullopt) << text;
}

TEST(Base64, TheFormForUrlsHasItsOwnAlphabetAndNoPadding) {
  EXPECT_EQ(from_base64url("-_8"), "\xfb\xff");
  for (const char* text : {"+/8", "Zg==", "Zg\n", "Z"}) EXPECT_EQ(from_base64url(text), std::nullopt) << text;
}

}  // namespace
}  // namespace bellwether::base64_test
