#include "api/kafka/wire.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "fixture.hpp"

namespace bellwether::kafka::wire_test {
namespace {

using namespace std::string_literals;
using testing::HasSubstr;

constexpr Version flexible{2, true};

struct Sample {
  std::int16_t number = 0;
  std::optional<std::string_view> text = {};
  std::vector<std::int32_t> list = {};
  std::int8_t newer = 7;

  void fields(Wire& io) {
    io.field(number);
    io.field(text);
    io.field(list);
    if (io.from(1)) io.field(newer);
  }
};

std::string_view problem_of(const std::string& bytes, Version version) {
  Wire io = Wire::reading(Bytes::of(bytes), version);
  io.constant(Sample());
  return io.error();
}

TEST(KafkaWire, WritesEachVersionFromOneDescription) {
  Sample sample{-2, "ab", {1}, 3};
  EXPECT_EQ(joined(encode(sample, {0, false}).body), "\xff\xfe\0\2ab\0\0\0\1\0\0\0\1"s);
  EXPECT_EQ(joined(encode(sample, flexible).body), "\xff\xfe\3ab\2\0\0\0\1\3\0"s);
  Sample nulls;
  EXPECT_EQ(joined(encode(nulls, {1, false}).body), "\0\0\xff\xff\0\0\0\0\7"s);
  EXPECT_EQ(joined(encode(nulls, flexible).body), "\0\0\0\1\7\0"s);
}

TEST(KafkaWire, KeepsTheDefaultOfAFieldThatAVersionLacks) {
  Wire io = Wire::reading(Bytes::of("\xff\xfe\0\2ab\xff\xff\xff\xff"s), {0, false});
  Sample sample;
  io.field(sample);
  EXPECT_EQ(io.error(), "");
  EXPECT_EQ(std::tuple(sample.number, sample.text, sample.list.size(), sample.newer),
            std::tuple(-2, "ab", 0U, 7));
}

TEST(KafkaWire, SkipsTaggedFields) {
  Wire io = Wire::reading(Bytes::of("\0\1\0\1\3"s + "\2" + "\5\2xy" + "\x80\1\0"s + "rest"), flexible);
  io.constant(Sample());
  EXPECT_EQ(io.error(), "");
  EXPECT_EQ(io.rest().text(), "rest");
}

TEST(KafkaWire, RefusesEveryCutOfARequest) {
  for (const Version version : {Version{1, false}, flexible}) {
    Sample sample{1, "text", {1, 2}};
    const std::string complete = joined(encode(sample, version).body);
    EXPECT_EQ(problem_of(complete, version), "");
    for (std::size_t size = 0; size < complete.size(); ++size)
      EXPECT_NE(problem_of(complete.substr(0, size), version), "") << size;
  }
}

TEST(KafkaWire, ChecksACountBeforeItReservesAnything) {
  EXPECT_THAT(problem_of("\0\0\0\0\x7f\xff\xff\xff"s, {}), HasSubstr("greater than the bytes that follow"));
  EXPECT_THAT(problem_of("\0\0\0\xff\xff\xff\xff\x7f"s, flexible), HasSubstr("more than 32 bits"));
  Sample many{.list = std::vector<std::int32_t>(limits::request_elements_max)};
  EXPECT_EQ(problem_of(joined(encode(many, {}).body), {}), "");
  many.list.push_back(0);
  EXPECT_THAT(problem_of(joined(encode(many, {}).body), {}), HasSubstr("more elements"));
}

TEST(KafkaWire, SharesLongBytesBothWays) {
  Bytes bytes = Bytes::of(std::string(100'000, 'x'));
  Wire out = Wire::writing(flexible);
  out.field(bytes);
  const Chunks chunks = out.take_output();
  EXPECT_EQ(chunks.all.back().data(), bytes.data());

  const Bytes input = Bytes::of(joined(chunks));
  Wire::reading(input, flexible).field(bytes);
  EXPECT_EQ(bytes.size(), 100'000U);
  EXPECT_EQ(bytes.data(), input.data() + 3);
}

}  // namespace
}  // namespace bellwether::kafka::wire_test
