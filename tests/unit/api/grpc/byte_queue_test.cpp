#include "api/grpc/byte_queue.hpp"

#include <gtest/gtest.h>

#include <algorithm>

namespace bellwether::grpc::byte_queue_test {
namespace {

std::string taken(ByteQueue& queue, std::size_t at_once) {
  std::string all;
  while (!queue.is_empty()) {
    std::string front;
    for (const asio::const_buffer& buffer : queue.buffers())
      front.append(static_cast<const char*>(buffer.data()), std::min(buffer.size(), at_once - front.size()));
    all += front;
    queue.drop(front.size());
  }
  return all;
}

TEST(ByteQueue, GivesBackWhatItWasGivenInItsOrder) {
  const std::string large(3'000, 'l');
  for (const std::size_t at_once : {1, 7, 4096, 100'000}) {
    ByteQueue queue;
    std::string expected;
    for (int i = 0; i < 100; ++i) {
      queue.push_copy("small" + std::to_string(i));
      expected += "small" + std::to_string(i);
      if (i % 10 != 0) continue;
      queue.push(large);
      expected += large;
    }
    EXPECT_EQ(queue.bytes(), expected.size());
    EXPECT_EQ(taken(queue, at_once), expected);
    queue.push_copy("again");
    EXPECT_EQ(taken(queue, at_once), "again");
  }
}

TEST(ByteQueue, MovesPiecesToAnotherWithoutCopyingLargeOnes) {
  ByteQueue from;
  ByteQueue to;
  from.push_copy("ab");
  from.push(std::string(100'000, 'l'));
  const void* const large = from.buffers()[1].data();
  to.take_from(from, 1);
  to.take_from(from, 50'001);
  EXPECT_EQ(from.bytes(), 50'000U);
  EXPECT_EQ(to.buffers()[1].data(), large);
  to.take_from(from, 50'000);
  EXPECT_TRUE(from.is_empty());
  EXPECT_EQ(taken(to, 100'000), "ab" + std::string(100'000, 'l'));
}

}  // namespace
}  // namespace bellwether::grpc::byte_queue_test
