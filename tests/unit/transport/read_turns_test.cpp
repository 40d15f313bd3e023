// Clients that always have something to be read leave time for everybody else.
#include "transport/read_turns.hpp"

#include <gtest/gtest.h>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <functional>
#include <memory>
#include <vector>

namespace bellwether::transport::read_turns_test {
namespace {

class ReadTurnsTest : public testing::Test {
 protected:
  std::unique_ptr<ReadTurns::Turn> turn() { return std::make_unique<ReadTurns::Turn>(io.get_executor()); }

  // Reads again and again, as of a socket that never runs dry.
  asio::awaitable<void> read(ReadTurns::Turn& turn, int times) {
    for (int i = 0; i < times; ++i) {
      if (!turn.take()) co_await turn.wait();
      ++reads;
      co_await asio::post(io, asio::use_awaitable);
    }
  }

  asio::io_context io;
  int reads = 0;
};

TEST_F(ReadTurnsTest, AreThereAtOnceForAFew) {
  std::vector<std::unique_ptr<ReadTurns::Turn>> turns;
  for (int i = 0; i <= ReadTurns::reads_at_once; ++i) {
    turns.push_back(turn());
    EXPECT_EQ(turns.back()->take(), i < ReadTurns::reads_at_once);
  }
}

TEST_F(ReadTurnsTest, OfManyLeaveRoomForOthersBetweenAFewEach) {
  constexpr int clients = 100;
  constexpr int each = 20;
  std::vector<std::unique_ptr<ReadTurns::Turn>> turns;
  for (int i = 0; i < clients; ++i) {
    turns.push_back(turn());
    asio::co_spawn(
        io, [this, &turn = *turns.back()] { return read(turn, each); },
        [](const std::exception_ptr& exception) { EXPECT_FALSE(exception); });
  }
  int before = 0;
  std::function<void()> somebody_else = [&] {
    EXPECT_LE(reads - before,
              2 * ReadTurns::reads_at_once);  // it may come right before a round, and right behind the next
    before = reads;
    if (reads < clients * each) asio::post(io, somebody_else);
  };
  somebody_else();
  io.run();
  EXPECT_EQ(reads, clients * each);
}

TEST_F(ReadTurnsTest, OfWhoIsGoneAreTheNextOnes) {
  std::vector<std::unique_ptr<ReadTurns::Turn>> turns;
  for (int i = 0; i < ReadTurns::reads_at_once; ++i) {
    turns.push_back(turn());
    ASSERT_TRUE(turns.back()->take());
  }
  auto gone = turn();
  const auto last = turn();
  ASSERT_FALSE(gone->take());
  ASSERT_FALSE(last->take());
  asio::co_spawn(
      io,
      [&]() -> asio::awaitable<void> {
        co_await last->wait();
        ++reads;
      },
      [](const std::exception_ptr& exception) { EXPECT_FALSE(exception); });
  gone.reset();
  io.run();
  EXPECT_EQ(reads, 1);
}

}  // namespace
}  // namespace bellwether::transport::read_turns_test
