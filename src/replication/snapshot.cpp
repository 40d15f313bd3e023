#include "replication/snapshot.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "state/state_encoding.hpp"

namespace bellwether::replication {

Offset Snapshot::next_offset() const {
  return stored ? stored->next_offset : state::next_offset_in(state.span());
}

state::NextOffsets Snapshot::next_offsets() const {
  return stored ? stored->next_offsets : state::next_offsets_in(state.span());
}

SnapshotPtr without_state(const SnapshotPtr& snapshot) {
  if (!snapshot || !snapshot->has_state()) return snapshot;
  return std::make_shared<const Snapshot>(
      Snapshot{.index = snapshot->index,
               .ballot = snapshot->ballot,
               .state = {},
               .stored = StoredState{.bytes = snapshot->state_bytes(),
                                     .next_offset = snapshot->next_offset(),
                                     .next_offsets = snapshot->next_offsets()}});
}

state::Pieces pieces_of(const Snapshot& snapshot) {
  if (snapshot.open) return snapshot.open();
  return [bytes = snapshot.state]() mutable -> Result<Bytes> { return std::exchange(bytes, {}); };
}

Result<state::State> decoded_state_of(const Snapshot& snapshot, state::ProducerLimits limits) {
  return state::decode_pieces(pieces_of(snapshot), snapshot.state_bytes(), limits);
}

SnapshotChunk chunk_of(const Snapshot& snapshot, std::uint64_t position, std::uint64_t bytes_max) {
  BELLWETHER_ASSERT(position <= snapshot.state_bytes());
  SnapshotChunk chunk;
  chunk.of = name_of(snapshot);
  chunk.position = position;
  chunk.wanted = std::min(snapshot.state_bytes() - position, bytes_max);
  return chunk;
}

}  // namespace bellwether::replication
