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
    using Time = transport::WaitQueue::Clock::time_point;
    queue_.wait({go_on, {}, gives_up ? Time() : Time::max(), bytes});
  }

  asio::io_context io_;
  std::uint64_t capacity_ = 5;
  bool is_open_ = true;
  AppendQueue queue_{
      io_, {[this](std::uint64_t bytes) { return bytes <= capacity_; }, [this] { return is_open_; }}};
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
  while (served_.empty()) io_.run_one();
  EXPECT_EQ(served_, "b");
}

TEST_F(AppendQueueTest, SmallAppendsPassAClosedWindowWithAnEighthOfItsBytes) {
  capacity_ = 1'000'000;
  EXPECT_TRUE(queue_.on_append(800'000));
  is_open_ = false;
  EXPECT_FALSE(queue_.may_append(AppendQueue::small_bytes_max + 1));
  int passed = 0;
  for (; passed < 100 && queue_.may_append(10'000); ++passed) EXPECT_FALSE(queue_.on_append(10'000));
  EXPECT_EQ(passed, 9);
}

}  // namespace
}  // namespace bellwether::node::append_queue_test
