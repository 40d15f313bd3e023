// A state is encoded and decoded in pieces (docs/internals/store.md, KV12).
#include "state/state_pieces.hpp"

#include <gtest/gtest.h>

#include <string>

#include "state/state_encoding.hpp"
#include "store_samples.hpp"

namespace bellwether::state::state_pieces_test {
namespace {

// It has keys from before its compacted revision, events behind that, a session and a caller.
State state_with_values_of(std::size_t value_bytes) {
  store_samples::Writer writer;
  for (char key = 'a'; key < 'k'; ++key) {
    writer.run(store_samples::put(std::string(3, key), std::string(value_bytes, key)));
    if (key == 'e') writer.run(command::Compact{writer.store.revision()});
  }
  Session session;
  session.id = {1, 2};
  session.name = "a session";
  writer.send(CallerId{7}, 1, {command::Open{session}});
  Tables tables;
  const auto apply = [&tables](EntryContent content) {
    const Index index = tables.applied() + 1;
    tables.apply(index, *make_entry(index, {}, 0, std::move(content)));
  };
  apply(InitCluster{"owls", "token", "a:1", 0});
  apply(RaiseLevel{store_level});
  while (tables.applied() < writer.index) apply(Noop{});
  return {tables, writer.store};
}

Pieces cut(std::string bytes, std::size_t piece_bytes) {
  return [rest = std::move(bytes), piece_bytes]() mutable -> Result<Bytes> {
    const Bytes piece = Bytes::of(rest.substr(0, piece_bytes));
    rest.erase(0, piece_bytes);
    return piece;
  };
}

TEST(StatePieces, AStateComesBackWhereverItsPiecesEnd) {
  const std::string bytes = encode(state_with_values_of(30));
  for (std::size_t piece_bytes = 1; piece_bytes <= bytes.size(); piece_bytes += 1 + piece_bytes / 16) {
    const auto decoded = decode_pieces(cut(bytes, piece_bytes), bytes.size());
    ASSERT_TRUE(decoded) << piece_bytes << ": " << decoded.error().what;
    EXPECT_EQ(encode(*decoded), bytes) << piece_bytes;
  }
}

TEST(StatePieces, PiecesThatEndEarlyOrLateAreNoState) {
  const std::string bytes = encode(state_with_values_of(30));
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(decode_pieces(cut(bytes.substr(0, size), 7), bytes.size())) << size;
    EXPECT_FALSE(decode_pieces(cut(bytes, 7), size)) << size;
  }
  EXPECT_FALSE(decode_pieces(cut(bytes + 'x', 7), bytes.size() + 1));
}

TEST(StatePieces, APieceThatCannotBeReadIsTheError) {
  const std::string bytes = encode(state_with_values_of(30));
  const auto failing = [good = cut(bytes, 100), left = 3]() mutable -> Result<Bytes> {
    return left-- > 0 ? good() : failure(std::errc::io_error, "the disk fails");
  };
  const auto decoded = decode_pieces(failing, bytes.size());
  ASSERT_FALSE(decoded);
  EXPECT_EQ(decoded.error().what, "the disk fails");
}

TEST(StatePieces, APieceIsFreedBeforeTheNextOneIsAskedFor) {
  const std::string bytes = encode(state_with_values_of(30));
  std::weak_ptr<const std::string> last;
  std::size_t given = 0;
  const auto watched = [&]() -> Result<Bytes> {
    EXPECT_TRUE(last.expired());
    const auto piece = std::make_shared<const std::string>(bytes.substr(given, 10));
    last = piece;
    given += piece->size();
    return Bytes(piece, std::as_bytes(std::span(*piece)));
  };
  EXPECT_TRUE(decode_pieces(watched, bytes.size()));
  EXPECT_EQ(given, bytes.size());
}

// A write that has found no room is tried again.
TEST(StatePieces, TheEncodedPiecesAreTheSameBytesEachTime) {
  for (const State& state : {State(), state_with_values_of(400'000)}) {
    const auto open = encode_in_pieces(state);
    for (int time = 0; time < 2; ++time) {
      std::string bytes;
      const Pieces pieces = open();
      for (Bytes piece = pieces().value(); !piece.empty(); piece = pieces().value()) {
        EXPECT_LT(piece.size(), 2'000'000U);
        bytes += piece.text();
      }
      EXPECT_TRUE(bytes == encode(state));
    }
  }
}

TEST(StatePieces, TheEstimateIsNearTheEncodedSize) {
  for (const std::size_t value_bytes : {100U, 100'000U}) {
    const State state = state_with_values_of(value_bytes);
    const std::uint64_t encoded = store_samples::encoded(state.store()).size();
    EXPECT_GE(estimate_encoded_bytes(state.store()), encoded);
    EXPECT_LE(estimate_encoded_bytes(state.store()), 2 * encoded);
  }
}

}  // namespace
}  // namespace bellwether::state::state_pieces_test
