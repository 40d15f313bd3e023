#include "api/http/read_deadline.hpp"

#include <gtest/gtest.h>

#include <asio/io_context.hpp>
#include <chrono>

namespace bellwether::http::read_deadline_test {
namespace {

using std::chrono::milliseconds;

class ReadDeadlineTest : public testing::Test {
 protected:
  asio::io_context io;
  int expiries = 0;
  ReadDeadline deadline{io.get_executor(), [this] { ++expiries; }};
};

TEST_F(ReadDeadlineTest, AReadThatHasEndedIsNotLate) {
  deadline.begin_read(milliseconds(1));
  deadline.end_read();
  io.run();
  EXPECT_EQ(expiries, 0);
}

TEST_F(ReadDeadlineTest, TheTimerOfAnEarlierReadLeavesALaterOneItsTime) {
  deadline.begin_read(milliseconds(1));
  deadline.end_read();
  const auto began = ReadDeadline::Clock::now();
  deadline.begin_read(milliseconds(30));
  io.run();
  EXPECT_EQ(expiries, 1);
  EXPECT_GE(ReadDeadline::Clock::now() - began, milliseconds(30));
}

}  // namespace
}  // namespace bellwether::http::read_deadline_test
