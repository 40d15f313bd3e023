#include "storage/checkpoint/checkpoint_file.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "samples.hpp"
#include "state/state_encoding.hpp"
#include "storage/files/side_file.hpp"

namespace bellwether::storage::checkpoint_file_test {
namespace {

using test::MemoryFolder;

constexpr StorageId log_id{77};

replication::StableState state_with(Index decided) {
  replication::StableState state;
  for (Index index = 1; index <= decided + 1; ++index) {
    EXPECT_TRUE(state.replay(test::append(index, {test::batch(index, "message")})));
  }
  EXPECT_TRUE(state.replay(replication::DecidedRecord{decided}));
  return state;
}

// Reads a checkpoint whose file has these bytes.
Result<StoredCheckpoint> decode_checkpoint(StorageId log, Index index, Piece bytes) {
  MemoryFolder memory;
  const auto folder = memory.folder();
  EXPECT_TRUE(replace_file(*folder, checkpoint_name(index), {&bytes, 1}));
  return read_checkpoint(*folder, log, index);
}

TEST(CheckpointFile, ComesBackAsWritten) {
  const auto checkpoint = test::checkpoint_of(state_with(5));
  const auto decoded = decode_checkpoint(log_id, 5, encode_checkpoint(log_id, checkpoint));
  ASSERT_TRUE(decoded) << decoded.error().what;
  EXPECT_EQ(decoded->checkpoint.index(), 5u);
  EXPECT_EQ(decoded->checkpoint.state.next_offset(), 5u);
  EXPECT_EQ(decoded->checkpoint.ballots.last(), 5u);
  EXPECT_EQ(decoded->checkpoint.ballots.at(3), checkpoint.ballots.at(3));
}

TEST(CheckpointFile, EveryFlippedBitAndEveryCutIsRefused) {
  const auto good = encode_checkpoint(log_id, test::checkpoint_of(state_with(5)));
  for (std::size_t bit = 0; bit < 8 * good.size(); ++bit) {
    auto bytes = good;
    bytes[bit / 8] ^= std::byte{1} << (bit % 8);
    EXPECT_FALSE(decode_checkpoint(log_id, 5, bytes)) << "bit " << bit;
  }
  for (std::size_t size = 0; size < good.size(); ++size) {
    EXPECT_FALSE(decode_checkpoint(log_id, 5, std::span(good).first(size))) << size << " bytes";
  }
}

TEST(CheckpointFile, OneOfAnotherLogOrIndexIsRefused) {
  const auto good = encode_checkpoint(log_id, test::checkpoint_of(state_with(5)));
  EXPECT_FALSE(decode_checkpoint(StorageId{78}, 5, good));
  EXPECT_FALSE(decode_checkpoint(log_id, 6, good));
}

TEST(CheckpointFile, KeepsTheBallotsFromTheBaseOn) {
  auto state = state_with(9);
  ASSERT_TRUE(state.replay(replication::CompactRecord{test::snapshot_of(state_with(4))}));
  const auto decoded = decode_checkpoint(log_id, 9, encode_checkpoint(log_id, test::checkpoint_of(state)));
  ASSERT_TRUE(decoded) << decoded.error().what;
  EXPECT_EQ(decoded->checkpoint.ballots.base(), state.ballots().base());
  EXPECT_EQ(decoded->checkpoint.ballots.last(), 9u);
  EXPECT_FALSE(decoded->is_for_base);
}

TEST(CheckpointFile, OneForABaseSaysSo) {
  const auto snapshot = test::snapshot_of(state_with(5));
  MemoryFolder memory;
  const auto folder = memory.folder();
  ASSERT_TRUE(write_checkpoint(*folder, log_id, BaseCheckpoint{snapshot}));
  const auto decoded = read_checkpoint(*folder, log_id, 5);
  ASSERT_TRUE(decoded) << decoded.error().what;
  EXPECT_TRUE(decoded->is_for_base);
  EXPECT_EQ(decoded->checkpoint.ballots.base().index, 5u);
  EXPECT_EQ(decoded->checkpoint.ballots.last_ballot(), snapshot->ballot);
}

TEST(CheckpointFile, IsReadAsTheSnapshotThatItIs) {
  MemoryFolder memory;
  const auto folder = memory.folder();
  const auto state = state_with(5);
  ASSERT_TRUE(write_checkpoint(*folder, log_id, test::checkpoint_of(state)));
  const auto snapshot = read_snapshot(*folder, log_id, 5);
  ASSERT_TRUE(snapshot) << snapshot.error().what;
  EXPECT_EQ((*snapshot)->index, 5u);
  EXPECT_EQ((*snapshot)->ballot, state.ballots().at(5));
  EXPECT_EQ(state::encode(replication::decoded_state_of(**snapshot).value()),
            state::encode(state.decided_state()));
}

// As they were written before anything could be dropped.
TEST(CheckpointFile, OneOfVersionOneIsReadAsOneWithoutABase) {
  const auto checkpoint = test::checkpoint_of(state_with(5));
  const auto written = encode_checkpoint(log_id, checkpoint);
  constexpr std::ptrdiff_t run_bytes = 32;
  std::vector<std::byte> old(written.begin(), written.begin() + side_header_bytes);
  old.insert(old.end(), written.begin() + side_header_bytes + run_bytes, written.end());
  old[8] = std::byte{1};
  old[12] = std::byte{1};
  seal_side_file(old, "BELLWCKP");
  const auto decoded = decode_checkpoint(log_id, 5, old);
  ASSERT_TRUE(decoded) << decoded.error().what;
  EXPECT_EQ(decoded->checkpoint.ballots.base().index, 0u);
  EXPECT_EQ(decoded->checkpoint.ballots.at(3), checkpoint.ballots.at(3));
}

TEST(CheckpointFile, IsDurableUnderItsName) {
  MemoryFolder memory;
  const auto folder = memory.folder();
  for (Index index = 1; index <= 4; ++index) {
    ASSERT_TRUE(write_checkpoint(*folder, log_id, test::checkpoint_of(state_with(index))));
  }
  EXPECT_EQ(*list_checkpoints(*folder), (std::vector<Index>{4, 3, 2, 1}));
  EXPECT_TRUE(memory.durable().contains(checkpoint_name(4)));
  EXPECT_TRUE(read_checkpoint(*folder, log_id, 4));
}

// The state of a large store is never in memory as a whole for that.
TEST(CheckpointFile, OneWrittenInPiecesIsTheSameFile) {
  const auto whole = test::checkpoint_of(state_with(5));
  const auto expected = encode_checkpoint(log_id, whole);
  for (const std::size_t first : {std::size_t{0}, std::size_t{10}, whole.state.size()}) {
    EncodedCheckpoint in_pieces{.index = 5, .ballots = whole.ballots, .state = whole.state.substr(0, first)};
    in_pieces.more = [rest = whole.state.substr(first)]() mutable {
      const std::string piece = rest.substr(0, 7);
      rest.erase(0, 7);
      return piece;
    };
    MemoryFolder memory;
    ASSERT_TRUE(write_checkpoint(*memory.folder(), log_id, in_pieces));
    const auto written = memory.durable().at(checkpoint_name(5));
    EXPECT_TRUE(std::ranges::equal(written, expected)) << first << " bytes before the pieces";
  }
}

// A restore writes a base from the file of a backup, and a base is copied when it comes to stand for itself.
TEST(CheckpointFile, ALargeOneIsCopiedInPiecesAndKeepsItsBytes) {
  EncodedCheckpoint large{
      .index = 5, .ballots = replication::BallotRuns({.index = 5, .ballot = {}}), .state = {}};
  for (int number = 0; large.state.size() < 2'500'000; ++number) large.state += std::to_string(number);
  MemoryFolder backup;
  ASSERT_TRUE(write_checkpoint(*backup.folder(), StorageId{1}, large));
  const auto base = read_snapshot(*backup.folder(), StorageId{1}, 5).value();
  EXPECT_TRUE(base->state.empty());
  MemoryFolder memory;
  const auto folder = memory.folder();
  ASSERT_TRUE(write_checkpoint(*folder, log_id, BaseCheckpoint{base}));
  ASSERT_TRUE(stage_settled(*folder, log_id, 5).value().value().commit());
  EXPECT_TRUE(std::ranges::equal(memory.durable().at(checkpoint_name(5)), encode_checkpoint(log_id, large)));
  EXPECT_FALSE(stage_settled(*folder, log_id, 5).value());
}

// A sync of the log that meets it waits for one step, and not for all of it.
TEST(CheckpointFile, ALargeOneIsSyncedInSteps) {
  const auto whole = test::checkpoint_of(state_with(5));
  EncodedCheckpoint large{.index = 5, .ballots = whole.ballots, .state = whole.state};
  constexpr int pieces = 40;
  large.more = [left = pieces]() mutable { return left-- > 0 ? std::string(100'000, 'x') : std::string(); };
  MemoryFolder memory;
  ASSERT_TRUE(write_checkpoint(*memory.folder(), log_id, large));
  const auto bytes = memory.durable().at(checkpoint_name(5));
  EXPECT_TRUE(has_its_sum(bytes));
  EXPECT_EQ(bytes.size(), encode_checkpoint(log_id, whole).size() + pieces * 100'000u);
  MemoryFolder cut;
  cut.cut_power_at(memory.operations() - 4);  // before the last sync
  large.more = [left = pieces]() mutable { return left-- > 0 ? std::string(100'000, 'x') : std::string(); };
  EXPECT_FALSE(write_checkpoint(*cut.folder(), log_id, large));
  EXPECT_FALSE(cut.durable().contains(checkpoint_name(5)));
}

TEST(CheckpointFile, EveryOneThatHasItsNameIsWholeWheneverThePowerGoesOff) {
  for (int operation = 0; operation < 16; ++operation) {
    MemoryFolder memory;
    const auto folder = memory.folder();
    memory.cut_power_at(operation);
    for (Index index = 1; index <= 3; ++index) {
      if (!write_checkpoint(*folder, log_id, test::checkpoint_of(state_with(index)))) break;
    }
    for (const bool keeps_names : {false, true}) {
      bool asked = false;  // the first question is about a name, if any is not durable
      MemoryFolder after(memory.torn([&] { return !std::exchange(asked, true) && keeps_names; }));
      const auto files = after.folder();
      const auto named = list_checkpoints(*files);
      ASSERT_TRUE(named);
      for (const Index index : *named) {
        const auto read = read_checkpoint(*files, log_id, index);
        EXPECT_TRUE(read) << "operation " << operation << ": " << read.error().what;
      }
    }
  }
}

}  // namespace
}  // namespace bellwether::storage::checkpoint_file_test
