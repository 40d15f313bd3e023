#include "node/engine/engine.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <map>

#include "../entries.hpp"
#include "../memory_log.hpp"
#include "state/state_encoding.hpp"

namespace bellwether::node::engine_test {
namespace {

constexpr NodeId self{1};

// A cluster of this node alone, on a disk that syncs when the test says so.
class EngineTest : public testing::Test {
 protected:
  EngineTest() : engine_(io_, options(), stable(log_), log_, events()) { become_leader(); }

  static replication::Options options() {
    replication::Options options;
    options.self = self;
    options.heartbeat = 10;
    return options;
  }
  static replication::StableState stable(test::MemoryLog& log) {
    const Ballot ballot{1, 0, self};
    const auto init = make_entry(1, ballot, 0, InitCluster{"owls", "token", "127.0.0.1:1", 0});
    log.append(init);
    replication::StableState state;
    EXPECT_TRUE(state.replay(replication::PromiseRecord{ballot}));
    EXPECT_TRUE(state.replay(replication::AppendRecord{1, {init}}));
    EXPECT_TRUE(state.replay(replication::DecidedRecord{1}));
    return state;
  }
  Engine::Events events() {
    Engine::Events events;
    events.send = [](NodeId, const Message&) {};
    events.on_decided = [this](const replication::DecidedEntry& decided) { decided_.push_back(decided); };
    events.on_answer = [this](const Asker& asker, const replication::Answer& answer) {
      answers_.emplace(asker.slot, answer);
    };
    events.on_installed = [](const replication::Snapshot&) {};
    events.on_notice = [](const std::string&) {};
    events.on_step = [] {};
    return events;
  }
  void sync() { engine_.on_durable(log_.written); }
  void become_leader() {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (!engine_.replica().is_established() && std::chrono::steady_clock::now() < deadline) {
      io_.run_one_for(std::chrono::milliseconds(10));
      sync();
    }
    sync();
    ASSERT_EQ(engine_.replica().undecided_entries(), 0u);
    decided_.clear();
  }
  void append(std::uint64_t slot) { append(slot, "m" + std::to_string(slot)); }
  void append(std::uint64_t slot, const std::string& message) {
    const auto messages = test::packed({message});
    Group group;
    group.count = 1;
    group.bytes = static_cast<std::uint32_t>(messages.size());
    engine_.step()->append(engine_.requests().add(Asker{nullptr, slot, {}}), group, messages);
  }

  asio::io_context io_;
  test::MemoryLog log_;
  std::vector<replication::DecidedEntry> decided_;
  std::map<std::uint64_t, replication::Answer> answers_;  // by slot
  Engine engine_;
};

TEST_F(EngineTest, AnswersAnAppendOnceItIsDurable) {
  append(1);
  EXPECT_TRUE(answers_.empty());
  sync();
  ASSERT_EQ(answers_.size(), 1u);
  EXPECT_TRUE(std::holds_alternative<replication::AppendDone>(answers_.begin()->second));
}

TEST_F(EngineTest, RequestsOfOneBatchBecomeOneEntry) {
  {
    const auto step = engine_.step();
    for (std::uint64_t i = 1; i <= 100; ++i) append(i);
  }
  sync();
  ASSERT_EQ(decided_.size(), 1u);
  EXPECT_EQ(decided_[0].entry->message_count(), 100u);
  EXPECT_EQ(answers_.size(), 100u);
}

TEST_F(EngineTest, WhatWaitsForTheDiskIsCollected) {
  for (std::uint64_t i = 1; i <= 10; ++i) append(i);  // each comes alone
  sync();
  sync();
  ASSERT_EQ(decided_.size(), 3u) << "two under way at once, the other eight together";
  EXPECT_EQ(decided_[2].entry->message_count(), 8u);
  EXPECT_EQ(answers_.size(), 10u);
}

TEST_F(EngineTest, ALargeBatchDoesNotWait) {
  append(1);
  append(2);
  append(3, std::string(2 * 1024 * 1024, 'x'));
  EXPECT_FALSE(engine_.replica().has_open_batch());
}

TEST_F(EngineTest, NothingHappensAfterAStop) {
  {
    const auto step = engine_.step();
    append(1);
    engine_.stop();
  }
  sync();
  EXPECT_TRUE(answers_.empty());
}

TEST_F(EngineTest, AFullDiskIsKnownBeforeTheNextRequest) {
  {
    const auto step = engine_.step();
    log_.room_left = replication::Room::low;
    append(1);
    log_.room_left = replication::Room::enough;
    append(2);
  }
  sync();
  ASSERT_EQ(answers_.size(), 2u);
  const auto* refused = std::get_if<replication::Refused>(&answers_.at(1));
  ASSERT_NE(refused, nullptr);
  EXPECT_EQ(refused->code, ErrorCode::disk_full);
  EXPECT_TRUE(std::holds_alternative<replication::AppendDone>(answers_.at(2)));
}

TEST_F(EngineTest, WhatIsNotHandedOverYetCountsAsWritten) {
  EXPECT_TRUE(engine_.can_take(1));
  {
    const auto step = engine_.step();
    append(1);
    EXPECT_GT(engine_.replica().unwritten_bytes(), 0u);
  }
  EXPECT_EQ(engine_.replica().unwritten_bytes(), 0u);
  log_.is_sure = false;
  EXPECT_FALSE(engine_.can_take(1));
  log_.room_left = replication::Room::none;  // the core refuses them by itself
  engine_.step();
  EXPECT_TRUE(engine_.can_take(1));
}

TEST_F(EngineTest, WritesACheckpointOnceItsEntryIsDecided) {
  log_.due = engine_.replica().decided() + 1;
  append(1);
  EXPECT_TRUE(log_.checkpoints.empty());
  sync();
  ASSERT_EQ(log_.checkpoints.size(), 1u);
  EXPECT_EQ(log_.checkpoints[0].index, engine_.replica().decided());
  EXPECT_EQ(log_.checkpoints[0].ballots.last(), engine_.replica().decided());
  std::string bytes = log_.checkpoints[0].state;
  for (std::string piece; !(piece = log_.checkpoints[0].more()).empty();) bytes += piece;
  EXPECT_EQ(bytes, state::encode({engine_.replica().decided_state(), engine_.replica().store()}));
}

TEST_F(EngineTest, ACheckpointWaitsForTheStoreOfItsEntry) {
  const auto run = [this](std::uint64_t slot, std::size_t puts) {
    command::Transaction transaction;
    transaction.operations.resize(puts, command::Put{.key = "a", .always = true});
    std::string bytes;
    command::write(bytes, transaction);
    const CommandGroup group{.count = 1, .bytes = static_cast<std::uint32_t>(bytes.size())};
    engine_.step()->run(engine_.requests().add(Asker{nullptr, slot, {}}), group, Bytes::of(std::move(bytes)));
    while (engine_.replica().undecided_entries() > 0) sync();
  };
  run(1, 1'000);
  const Index asked_at = engine_.replica().decided();
  ASSERT_LT(engine_.replica().ran(), asked_at);
  engine_.write_checkpoint();
  run(2, 1);
  EXPECT_TRUE(log_.checkpoints.empty() && answers_.empty());
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (answers_.size() < 2 && std::chrono::steady_clock::now() < deadline) {
    io_.restart();
    io_.run_one_for(std::chrono::milliseconds(10));
  }
  ASSERT_EQ(log_.checkpoints.size(), 1u);
  std::string bytes = log_.checkpoints[0].state;
  for (std::string piece; !(piece = log_.checkpoints[0].more()).empty();) bytes += piece;
  const auto written = state::decode_state(std::as_bytes(std::span(bytes)));
  ASSERT_TRUE(written);
  EXPECT_EQ(written->applied(), asked_at);
  EXPECT_EQ(written->store().revision(), 2u);
  EXPECT_EQ(engine_.replica().store().revision(), 3u);
}

// Within a step entries may be decided whose records are still to be handed over.
TEST_F(EngineTest, WritesACheckpointThatIsAskedForBehindTheStep) {
  const auto written = log_.written;
  {
    const auto step = engine_.step();
    append(1);
    EXPECT_TRUE(engine_.ask_for_checkpoint({}));
    EXPECT_TRUE(log_.checkpoints.empty());
  }
  EXPECT_GT(log_.written, written);
  ASSERT_EQ(log_.checkpoints.size(), 1u);
  EXPECT_EQ(log_.checkpoints[0].index, engine_.replica().decided());
}

TEST_F(EngineTest, BeginsWithTheFirstMessageThatTheLogStillHas) {
  EXPECT_EQ(engine_.first_offset(), 0u);
  log_.drop_messages_before(17);
  const Engine other(io_, options(), replication::StableState(), log_, events());
  EXPECT_EQ(other.first_offset(), 17u);
}

TEST_F(EngineTest, DropsMessagesWithTheBase) {
  append(1);
  sync();
  const auto& replica = engine_.replica();
  engine_.step()->compact(std::make_shared<const replication::Snapshot>(replication::Snapshot{
      .index = replica.decided(),
      .ballot = replica.ballot_at(replica.decided()),
      .state = Bytes::copy_of(state::encode({replica.decided_state(), replica.store()}))}));
  EXPECT_EQ(engine_.first_offset(), 1u);
}

// A large one takes longer than a few heartbeats.
TEST_F(EngineTest, DecodesAReceivedSnapshotBesideItsSteps) {
  state::State ahead(engine_.replica().decided_state(), engine_.replica().store());
  const Ballot leader{90, 0, NodeId{2}};
  while (ahead.applied() < 50) {
    const Index index = ahead.applied() + 1;
    ahead.apply(index, *make_entry(index, leader, 0, Noop{}));
  }
  const std::string encoded = state::encode(ahead);
  SnapshotChunk chunk;
  chunk.ballot = leader;
  chunk.of = {.index = 50, .last_ballot = leader, .total = encoded.size()};
  chunk.bytes = Bytes::copy_of(encoded);
  engine_.step()->on_archived(50);
  engine_.step()->on_message(leader.id, chunk);
  EXPECT_EQ(engine_.replica().base(), 0u);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (engine_.replica().base() == 0 && std::chrono::steady_clock::now() < deadline) {
    io_.restart();
    io_.run_one_for(std::chrono::milliseconds(10));
  }
  EXPECT_EQ(engine_.replica().base(), 50u);
  EXPECT_EQ(log_.states.at(50).text(), encoded) << "it is on the disk before its record";
}

}  // namespace
}  // namespace bellwether::node::engine_test
