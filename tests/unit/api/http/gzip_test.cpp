#include "api/http/gzip.hpp"

#include <gtest/gtest.h>

#include <random>
#include <string>

#include "api/http/content_coding.hpp"

namespace bellwether::http::gzip_test {
namespace {

using Step = Decompressor::Step;

struct Plain {
  std::string text;
  Step last = Step::goes_on;
};

Plain decompressed(std::string_view bytes, std::size_t plain_bytes_max = 10'000'000) {
  Decompressor decompressor(bytes, plain_bytes_max);
  Plain plain;
  while (plain.last == Step::goes_on) plain.last = decompressor.step(plain.text);
  EXPECT_LE(plain.text.size(), plain_bytes_max + 1);
  return plain;
}

std::string noise(std::size_t size) {
  std::mt19937 random(7);
  std::string text;
  while (text.size() < size) text += static_cast<char>(random());
  return text;
}

TEST(Gzip, WhatWasCompressedComesBack) {
  for (const std::string& text :
       {std::string(), std::string("a"), std::string(3'000'000, 'x'), noise(700'000)}) {
    const auto plain = decompressed(compress(text));
    EXPECT_EQ(plain.last, Step::done);
    EXPECT_TRUE(plain.text == text) << text.size();
  }
  EXPECT_LT(compress(std::string(100'000, 'x')).size(), 1'000U);
}

TEST(Gzip, EachPieceCanBeReadWhenItHasArrived) {
  Compressor compressor;
  std::string sent, expected;
  for (int i = 0; i < 5; ++i) {
    const std::string piece = "piece " + std::to_string(i) + noise(static_cast<std::size_t>(1000 * i));
    expected += piece;
    sent += compressor.add(piece);
    sent += compressor.flush();
    EXPECT_TRUE(decompressed(sent).text == expected) << i;
  }
  EXPECT_EQ(decompressed(sent).last, Step::no_gzip);  // it has no end
  sent += compressor.finish();
  EXPECT_EQ(decompressed(sent).last, Step::done);
}

TEST(Gzip, SeveralMembersAreOneText) {
  const auto plain = decompressed(compress("one ") + compress("") + compress("two"));
  EXPECT_EQ(plain.last, Step::done);
  EXPECT_EQ(plain.text, "one two");
}

TEST(Gzip, MembersWithoutAnythingInThemCostNoStepEach) {
  std::string many;
  for (int i = 0; i < 10'000; ++i) many += compress("");
  Decompressor decompressor(many, 1'000);
  std::string plain;
  int steps = 1;
  while (decompressor.step(plain) == Step::goes_on) ++steps;
  EXPECT_LT(steps, 200);
  EXPECT_EQ(plain, "");
}

TEST(Gzip, ABombEndsAtTheLimit) {
  const std::string bomb = compress(std::string(20'000'000, '\0'));
  EXPECT_EQ(decompressed(bomb, 1'000'000).last, Step::too_large);
  EXPECT_EQ(decompressed(compress(std::string(1'000'000, 'x')), 1'000'000).last, Step::done);
  EXPECT_EQ(decompressed(compress(std::string(1'000'001, 'x')), 1'000'000).last, Step::too_large);
}

TEST(Gzip, WhatIsNoneOrNotWholeIsRefused) {
  const std::string good = compress("hello, hello, hello");
  for (std::size_t size = 0; size < good.size(); ++size)
    EXPECT_EQ(decompressed(good.substr(0, size)).last, Step::no_gzip) << size;
  EXPECT_EQ(decompressed("hello").last, Step::no_gzip);
  EXPECT_EQ(decompressed(good + "x").last, Step::no_gzip);
}

TEST(ContentCoding, GzipIsForThoseWhoAskForIt) {
  for (const char* yes : {"gzip", "GZIP", "deflate, gzip;q=1.0, *;q=0.5", "gzip;q=0.001", "*",
                          "br;q=1, x-gzip", "identity, gzip", " gzip ; Q=0.5 ,identity;q=0.2"})
    EXPECT_TRUE(wants_gzip(yes)) << yes;
  for (const char* no : {"", "identity", "br", "gzip;q=0", "gzip;q=0.000", "*;q=1, gzip;q=0",
                         "gzip;q=0.5, identity", "gzip;q=x", "gzip;q=", "*;q=0", "gzipped", ",,;"})
    EXPECT_FALSE(wants_gzip(no)) << no;
}

TEST(ContentCoding, OfABodyIsNoneOrGzip) {
  const auto coding = [](std::string value) {
    Request request;
    request.headers.push_back({"content-encoding", std::move(value)});
    return coding_of(request);
  };
  EXPECT_EQ(std::get<Coding>(coding_of(Request())), Coding::none);
  EXPECT_EQ(std::get<Coding>(coding("identity")), Coding::none);
  EXPECT_EQ(std::get<Coding>(coding("gzip")), Coding::gzip);
  EXPECT_EQ(std::get<Coding>(coding("X-GZip")), Coding::gzip);
  for (const char* other : {"br", "gzip, gzip", "deflate", "zstd"})
    EXPECT_EQ(std::get<Refusal>(coding(other)).status, 415) << other;
}

}  // namespace
}  // namespace bellwether::http::gzip_test
