// storage/archive/chunk.hpp: the live batches of a range of entries. Cleaning, catch-up, repair and backups
// all move data in this form (docs/internals/retention.md, RT1).
#pragma once

#include <optional>
#include <vector>

#include "protocol/stored_batch.hpp"
#include "state/live_table.hpp"
#include "storage/archive/sections.hpp"

namespace bellwether::storage {

// What a member's retention flags have deleted (RT11).
struct Cut {
  // No later entry has lost a message.
  Index index = 0;
  // The first offset that is left of each partition, `messages` included.
  state::NextOffsets dropped = {};

  void raise_to(const Cut& other);
};

// Returns 0 if the partition is not listed.
Offset offset_in(const state::NextOffsets& offsets, PartitionId partition);
void raise_offsets(state::NextOffsets& offsets, const state::NextOffsets& others);

// Returns the first live offset of the partition in entries up to `index`. It is beyond all offsets if nothing
// of the partition is live (RT1, RT2).
Offset first_live(const state::LiveTable& table, const Cut& cut, PartitionId partition, Index index);

// Returns nullopt if the runs begin later.
std::optional<Ballot> ballot_in(const Ballots& ballots, Index index);

struct ArchiveChunk {
  // The chunk stands for the entries (from, to]. A sender that cannot read them says to == from.
  Index from = 0;
  Index to = 0;
  // The state after this entry needs none of the batches that were left out (RT9).
  Index cleaned_at = 0;
  // This is the sender's cut if that is after `from`.
  Cut cut = {};
  // These runs cover the entries [from, to], as far as the sender knows them.
  Ballots ballots = {};
  std::vector<StoredBatch> batches = {};  // in the log's order
  // Only the response to a request for the table has one (RT12).
  std::optional<state::LiveTable> table = {};
};

// The result is one section, so it carries its own checksum.
Bytes encode_chunk(const ArchiveChunk& chunk);
// The batches share `bytes`.
Result<ArchiveChunk> decode_chunk(const Bytes& bytes);

// Chunks and packed files store batches alike. `in` reads `bytes`, up to their end.
constexpr std::size_t packed_header_bytes = 37;
void put_batch(FieldWriter& out, const StoredBatch& batch);
Result<std::vector<StoredBatch>> take_batches(FieldReader& in, const Bytes& bytes);

}  // namespace bellwether::storage
