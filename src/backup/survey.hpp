// backup/survey.hpp: what one read of a whole backup finds out.
// Errors:  a snapshot that cannot be decoded; an entry that does not follow the state before it.
// Threads: one.
#pragma once

#include <vector>

#include "backup/live_sizes.hpp"
#include "backup/offset_skips.hpp"
#include "replication/snapshot.hpp"
#include "state/state_machine.hpp"

namespace bellwether::backup {

struct Survey {
  // This is the state after the last entry.
  state::State state;
  // The nodes' retention had deleted this much before the backup began.
  storage::Cut cut;
  LiveSizes sizes;
  UsedOffsets used_offsets;
  // This is the time of the last entry, or 0 if the backup ends with a snapshot.
  std::uint64_t last_time_ms = 0;
};

class Surveyor {
 public:
  // The states before the entry `base` are not computed, because a snapshot replaces them there.
  explicit Surveyor(Index base = 0) : base_(base) {}

  Result<void> add(const storage::ArchiveChunk& chunk);
  Result<void> add(const replication::SnapshotPtr& snapshot);
  Result<void> add(Index index, const Entry& entry);
  Survey finish(std::uint64_t complete_to_ms) &&;

 private:
  void count(const std::vector<StoredBatch>& batches);

  const Index base_;
  Survey survey_;
  bool has_chunks_ = false;
  // This is the next offset of `messages`, whose batches do not store theirs.
  Offset offset_ = 0;
  std::vector<StoredBatch> batches_;
};

}  // namespace bellwether::backup
