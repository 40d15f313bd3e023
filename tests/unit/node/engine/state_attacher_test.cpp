#include "node/engine/state_attacher.hpp"

#include <gtest/gtest.h>

#include <asio/io_context.hpp>
#include <string>
#include <vector>

#include "../memory_log.hpp"

namespace bellwether::node::state_attacher_test {
namespace {

constexpr NodeId peer{2};
constexpr Ballot ballot{2, 0, NodeId{1}};

class StateAttacherTest : public testing::Test {
 protected:
  StateAttacherTest() {
    log_.states[7] = Bytes::copy_of("the state after entry 7");
    attacher_.on_promised(ballot);
  }
  void run() {
    log_.let_reads_through();
    io_.restart();
    io_.poll();
  }
  static SnapshotChunk chunk(Index index, std::uint64_t position, std::uint64_t wanted) {
    SnapshotChunk chunk;
    chunk.ballot = ballot;
    chunk.of = {.index = index, .last_ballot = ballot, .total = 24};
    chunk.position = position;
    chunk.wanted = wanted;
    return chunk;
  }

  asio::io_context io_;
  test::MemoryLog log_;
  Pace pace_{1'000'000'000};
  std::vector<SnapshotChunk> sent_;
  std::vector<Index> gone_;
  StateAttacher attacher_{io_.get_executor(), log_, pace_,
                          [this](NodeId, Message m) { sent_.push_back(std::get<SnapshotChunk>(m)); },
                          [this](Index snapshot) { gone_.push_back(snapshot); }};
};

TEST_F(StateAttacherTest, ReadsTheBytesOfAChunk) {
  attacher_.submit(peer, chunk(7, 4, 5));
  attacher_.submit(peer, chunk(7, 9, 5));
  EXPECT_TRUE(sent_.empty());
  run();
  ASSERT_EQ(sent_.size(), 1u) << "one at a time for each member";
  EXPECT_EQ(sent_[0].bytes.text(), "state");
  EXPECT_EQ(sent_[0].wanted, 0u);
  attacher_.submit(peer, chunk(7, 9, 5));
  run();
  EXPECT_EQ(sent_.size(), 2u);
}

TEST_F(StateAttacherTest, TellsOfASnapshotThatCannotBeRead) {
  attacher_.submit(peer, chunk(6, 0, 5));
  run();
  EXPECT_TRUE(sent_.empty());
  EXPECT_EQ(gone_, std::vector<Index>{6});
}

TEST_F(StateAttacherTest, SendsNothingOfAnEarlierBallot) {
  attacher_.submit(peer, chunk(7, 0, 5));
  attacher_.on_promised({3, 0, peer});
  run();
  EXPECT_TRUE(sent_.empty());
}

}  // namespace
}  // namespace bellwether::node::state_attacher_test
