// replication/snapshot.hpp: what stands for the log up to an entry and that entry's own place (consensus.md section
// 1, "base"). Equal on every member: the encoding of the state is canonical.
// Bounds:  a state may have gigabytes. So it is here only on its way to the disk, mostly as pieces. After that a snapshot
//          is the name of a checkpoint, and says as much about the state as its readers need.
// Threads: immutable once made; any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "base/bytes.hpp"
#include "protocol/ballot.hpp"
#include "protocol/ids.hpp"
#include "protocol/messages.hpp"
#include "state/state_pieces.hpp"
#include "state/topics.hpp"

namespace bellwether::replication {

struct StoredState {
  std::uint64_t bytes = 0;  // of the encoded state
  Offset next_offset = 0;   // that the next message gets
  state::NextOffsets next_offsets = {};
};

struct Snapshot {
  Index index = 0;  // of the last entry that it stands for; decided
  Ballot ballot;    // of that entry
  Bytes state;      // state::encode of the state behind that entry; empty if the bytes are not in memory
  std::optional<StoredState> stored = {};  // then: what they are
  // Begins to yield the bytes that are not in memory, from a decoded state or from a file. One thread reads at a time.
  std::function<state::Pieces()> open = {};

  // Returns false if this is only the name of a checkpoint.
  bool has_state() const { return !state.empty() || open; }

  // Returns 0 if nobody has the state: a checkpoint that cannot be read.
  std::uint64_t state_bytes() const { return stored ? stored->bytes : state.size(); }
  Offset next_offset() const;
  // Behind a base each named part begins at that offset.
  state::NextOffsets next_offsets() const;
};

using SnapshotPtr = std::shared_ptr<const Snapshot>;  // null: nothing was dropped

inline Index index_of(const SnapshotPtr& snapshot) { return snapshot ? snapshot->index : 0; }

inline SnapshotName name_of(const Snapshot& snapshot) {
  return {.index = snapshot.index, .last_ballot = snapshot.ballot, .total = snapshot.state_bytes()};
}

// The same snapshot as the name of a checkpoint, without the bytes. Null stays null.
SnapshotPtr without_state(const SnapshotPtr& snapshot);

// The encoded state, and the same decoded. A snapshot without its state has no pieces, and cannot be decoded.
state::Pieces pieces_of(const Snapshot& snapshot);
Result<state::State> decoded_state_of(const Snapshot& snapshot, state::ProducerLimits limits = {});

// The chunk of it that begins at `position`, of at most `bytes_max`. Its bytes are left to the runtime.
SnapshotChunk chunk_of(const Snapshot& snapshot, std::uint64_t position, std::uint64_t bytes_max);

}  // namespace bellwether::replication
