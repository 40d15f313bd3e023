#include "replication/snapshot_assembly.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/leftovers.hpp"
#include "protocol/limits.hpp"
#include "state/state_encoding.hpp"

namespace bellwether::replication::snapshot_assembly_test {
namespace {

// Some 5 MB: more than one chunk has.
state::State large_state() {
  state::State state;
  const auto apply = [&](EntryContent content, std::vector<Bytes> messages = {}) {
    const Index index = state.applied() + 1;
    state.apply(index, *make_entry(index, {}, 0, std::move(content), std::move(messages)));
  };
  for (std::uint64_t producer = 1; producer <= 256; ++producer) {
    apply(RegisterProducer{});
    const ProducerId id{state.applied()};
    Batch batch;
    for (Sequence sequence = 1; sequence <= 1'000; ++sequence)
      batch.groups.push_back({.producer = id, .sequence = sequence, .count = 1, .bytes = 4});
    apply(std::move(batch), {Bytes::copy_of(std::string(4'000, '\0'))});
  }
  return state;
}

TEST(SnapshotAssembly, JoinsTheChunksOfALargeState) {
  const state::State state = large_state();
  const std::string encoded = state::encode(state);
  ASSERT_GT(encoded.size(), limits::chunk_bytes);
  SnapshotAssembly assembly({.index = state.applied(), .last_ballot = {}, .total = encoded.size()},
                            state.producers().limits());
  constexpr std::size_t step = 1'000'001;
  for (std::size_t at = 0; at < encoded.size(); at += step) {
    EXPECT_FALSE(assembly.is_whole());
    assembly.add(at, Bytes::copy_of(std::string_view(encoded).substr(at, step)));
  }
  ASSERT_TRUE(assembly.is_whole());
  const auto whole = assembly.decode();
  ASSERT_TRUE(whole) << whole.error().what;
  EXPECT_EQ(whole->base->state_bytes(), encoded.size());
  EXPECT_EQ(whole->base->next_offset(), state.next_offset());
  std::string for_disk;
  const state::Pieces pieces = pieces_of(*whole->base);
  for (Bytes piece = pieces().value(); !piece.empty(); piece = pieces().value()) for_disk += piece.text();
  EXPECT_TRUE(for_disk == encoded);
  EXPECT_EQ(whole->state.applied(), state.applied());
}

// To free gigabytes in one step would hold the node up (CA5).
TEST(SnapshotAssembly, OneThatIsGivenUpIsFreedInTurns) {
  constexpr std::uint64_t chunks = 4;
  Leftovers leftovers([] {});
  const auto chunk = std::make_shared<const std::string>(limits::chunk_bytes, 'x');
  {
    SnapshotAssembly assembly({.index = 1, .last_ballot = {}, .total = chunks * chunk->size() + 1}, {});
    for (std::uint64_t i = 0; i < chunks; ++i)
      assembly.add(assembly.held(), Bytes(chunk, std::as_bytes(std::span(*chunk))));
  }
  for (long held = chunks - 1; held >= 0; --held, leftovers.free_some())
    EXPECT_EQ(chunk.use_count() - 1, held);
}

}  // namespace
}  // namespace bellwether::replication::snapshot_assembly_test
