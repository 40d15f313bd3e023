#include "api/kafka/frames.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstring>

#include "fixture.hpp"

namespace bellwether::kafka::frames_test {
namespace {

void feed(Frames& frames, std::string_view stream, std::size_t step) {
  while (!stream.empty()) {
    const auto space = frames.space();
    const std::size_t size = std::min({step, space.size(), stream.size()});
    std::memcpy(space.data(), stream.data(), size);
    frames.on_read(size);
    stream.remove_prefix(size);
  }
}

TEST(KafkaFrames, AreTheSameHoweverTheStreamIsCut) {
  std::vector<std::string> sent;
  std::string stream;
  for (const std::size_t size : {5U, 0U, 16'365U, 3U, 16'380U, 70'000U, 1U, 1'200'000U, 2U})
    stream += framed(sent.emplace_back(size, static_cast<char>('a' + sent.size())));
  for (const std::size_t step : {7U, 4096U, 1U << 20}) {
    Frames frames(limits::request_bytes_max);
    feed(frames, stream, step);
    ASSERT_EQ(frames.complete().size(), sent.size());
    for (const std::string& frame : sent) EXPECT_TRUE(frames.take().text() == frame);
    EXPECT_FALSE(frames.has_partial_frame());
    EXPECT_EQ(frames.held_bytes(), 0U);
  }
}

TEST(KafkaFrames, ALongOneHoldsOnlyWhatHasArrived) {
  Frames frames(limits::request_bytes_max);
  feed(frames, std::string("\0\xff\xff\xff", 4) + "begin", 4);
  EXPECT_EQ(frames.refused_length(), std::nullopt);
  EXPECT_EQ(frames.held_bytes(), 9U);
}

TEST(KafkaFrames, EndAtALengthOverTheLimit) {
  Frames frames(3);
  feed(frames, framed("abc") + framed("abcd") + framed("a"), 100);
  EXPECT_EQ(frames.complete().size(), 1U);
  EXPECT_EQ(frames.refused_length(), 4U);
}

}  // namespace
}  // namespace bellwether::kafka::frames_test
