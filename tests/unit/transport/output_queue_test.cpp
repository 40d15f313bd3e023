#include "transport/output_queue.hpp"

#include <gtest/gtest.h>

#include <string>

#include "transport/limits.hpp"

namespace bellwether::transport::output_queue_test {
namespace {

EncodedPacket packet(std::string header, const std::string& body = {}) {
  EncodedPacket encoded;
  encoded.header = std::move(header);
  if (!body.empty()) encoded.body.push_back(Bytes::copy_of(body));
  return encoded;
}

std::string text_of(std::span<const asio::const_buffer> buffers) {
  std::string text;
  for (const auto& buffer : buffers) text.append(static_cast<const char*>(buffer.data()), buffer.size());
  return text;
}

TEST(OutputQueue, SmallPacketsShareOneBuffer) {
  OutputQueue queue;
  for (int i = 0; i < 1'000; ++i) queue.push(packet("line\n"));
  const auto buffers = queue.take_buffers();
  EXPECT_EQ(buffers.size(), 1U);
  EXPECT_EQ(buffers[0].size(), 5'000U);
}

TEST(OutputQueue, ALargeBodyIsNotCopied) {
  OutputQueue queue;
  EncodedPacket encoded = packet("head\n", std::string(100'000, 'x'));
  const void* const data = encoded.body[0].data();
  queue.push(std::move(encoded));
  const auto buffers = queue.take_buffers();
  ASSERT_EQ(buffers.size(), 2U);
  EXPECT_EQ(buffers[1].data(), data);
}

TEST(OutputQueue, ASmallPartIsCopiedUnlessItStandsBetweenTwoLargeOnes) {
  const Bytes large = Bytes::copy_of(std::string(1'000, 'x'));
  const Bytes small = Bytes::copy_of(std::string(16, 'y'));
  OutputQueue queue;
  queue.push(EncodedPacket{"head\n", {small, large, small, large, small, small, large, small}});
  const auto buffers = queue.take_buffers();
  std::vector<std::size_t> sizes;
  for (const auto& buffer : buffers) sizes.push_back(buffer.size());
  ASSERT_EQ(sizes, (std::vector<std::size_t>{21, 1'000, 16, 1'000, 32, 1'000, 16}));
  EXPECT_EQ(buffers[2].data(), small.data());
  EXPECT_NE(buffers[6].data(), small.data());
}

TEST(OutputQueue, OneWriteGetsNoMoreThanItsBound) {
  OutputQueue queue;
  queue.push(packet("head\n", std::string(moved_at_once_bytes_max - 2, 'x') + "yz"));
  queue.push(packet("next\n"));
  ASSERT_EQ(text_of(queue.take_buffers()).size(), moved_at_once_bytes_max);
  queue.written(moved_at_once_bytes_max);
  EXPECT_EQ(text_of(queue.take_buffers()), "xxxyznext\n");
}

TEST(OutputQueue, WhatIsBeingWrittenStaysInPlaceWhileMoreIsPushed) {
  OutputQueue queue;
  queue.push(packet("first\n"));
  const auto buffers = queue.take_buffers();
  const std::string before = text_of(buffers);
  for (int i = 0; i < 10'000; ++i) queue.push(packet("more\n"));
  EXPECT_EQ(text_of(buffers), before);
  queue.written(before.size());
  EXPECT_TRUE(text_of(queue.take_buffers()).starts_with("more\n"));
}

TEST(OutputQueue, APacketIsEncodedInItsPlaceWhateverStandsBeforeIt) {
  const Packet appended = Appended{12, 1};
  OutputQueue queue;
  queue.push(packet("head\n", "a body ends as it likes"));
  queue.push(appended, "5");
  const std::string expected = "head\na body ends as it likes" + encode(appended, "5").header;
  EXPECT_EQ(text_of(queue.take_buffers()), expected);
  EXPECT_EQ(queue.bytes(), expected.size());
}

// Whatever part of it each write takes, the stream is the packets one after the other.
TEST(OutputQueue, PartialWritesLoseAndRepeatNothing) {
  OutputQueue queue;
  std::string expected;
  std::string written;
  for (std::size_t i = 0; i < 300; ++i) {
    const std::string header = "packet " + std::to_string(i) + "\n";
    const std::string body(i * 37 % 2'000, static_cast<char>('a' + i % 26));
    expected += header + body;
    queue.push(packet(header, body));
    const std::string all = text_of(queue.take_buffers());
    const std::size_t taken = all.size() * (i % 7) / 7;
    written += all.substr(0, taken);
    queue.written(taken);
    EXPECT_EQ(queue.bytes(), expected.size() - written.size());
  }
  while (!queue.is_empty()) {
    const std::string all = text_of(queue.take_buffers());
    written += all;
    queue.written(all.size());
  }
  EXPECT_EQ(written, expected);
  EXPECT_EQ(queue.bytes(), 0U);
}

}  // namespace
}  // namespace bellwether::transport::output_queue_test
