#include "node/engine/append_queue.hpp"

#include <gtest/gtest.h>

#include <string>

namespace bellwether::node::append_queue_test {
namespace {

class AppendQueueTest : public testing::Test {
 protected:
  void wait(char name, std::uint64_t bytes, bool gives_up = false) {
    auto go_on = [this, name, bytes] {
      if (queue_.may_append(bytes)) capacity_ -= bytes;
      served_ += name;
    };
    queue_.wait({bytes, go_on, [gives_up] { return gives_up; }});
  }

  asio::io_context io_;
  std::uint64_t capacity_ = 5;
  AppendQueue queue_{io_, [this](std::uint64_t bytes) { return bytes <= capacity_; }};
  std::string served_;
};

TEST_F(AppendQueueTest, ASmallAppendDoesNotStarveALargeOneThatWaits) {
  EXPECT_TRUE(queue_.may_append(1));
  wait('a', 10);
  EXPECT_FALSE(queue_.may_append(1));
  wait('b', 1);
  io_.run_one();
  EXPECT_EQ(served_, "");
  capacity_ = 12;
  io_.run();
  EXPECT_EQ(served_, "ab");
  EXPECT_EQ(capacity_, 1U);
  EXPECT_TRUE(queue_.may_append(1));
}

TEST_F(AppendQueueTest, AWaiterThatGivesUpLeavesOutOfTurn) {
  wait('a', 10);
  wait('b', 10, true);
  io_.run_one();
  EXPECT_EQ(served_, "b");
}

}  // namespace
}  // namespace bellwether::node::append_queue_test
