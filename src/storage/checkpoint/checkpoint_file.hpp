// storage/checkpoint/checkpoint_file.hpp: checkpoints as files beside the segments, named for the index that they reach up to.
// The newest one that can be read is where a start begins; one that a base needs is the state behind that base
// (checkpoint_choice.hpp says which are kept).
//
// Format, little-endian:
//    0  "BELLWCKP"   8  u32 version   12  u32 runs   16  u64 storage id   24  u64 index   32  u64 bytes of the state
//   40  u64 1: for a base, else 0   48  u64 reserved (0)   56  u64 sum: XXH3-64, seed 0, of all else
//   64  the ballots' runs, 32 bytes each: u64 first index, u64 round, u64 node id, u32 priority, u32 0
//       (version 2: the first one is the base's own, with its index; version 1 has no base)
//       the state (state/state_encoding.hpp), up to the end of the file
// Errors:  a file that cannot be written; one that is not as it was written.
// Threads: none of its own.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "replication/checkpoint.hpp"
#include "replication/snapshot.hpp"
#include "storage/files/folder.hpp"
#include "storage/files/staged_file.hpp"
#include "storage/format/segment_format.hpp"

namespace bellwether::storage {

// Yields the next piece of an encoded state, of some hundred KiB; an empty one is the end. It is called on a background
// thread, so it may hold nothing that another thread changes.
using StatePieces = std::function<std::string()>;

// A checkpoint on its way to the disk. What is expensive to copy is encoded in `state`, where the state lives. What stands
// behind that may come in pieces, which go straight into the file.
struct EncodedCheckpoint {
  Index index = 0;
  replication::BallotRuns ballots;  // of the retained entries up to index
  std::string state;
  StatePieces more = {};  // none: `state` is all
};

// Written for a base before the record that names it (S2). Whether that record got there the log says: until then
// the file stands for nothing.
struct BaseCheckpoint {
  replication::SnapshotPtr base;
};

struct StoredCheckpoint {
  replication::Checkpoint checkpoint;
  bool is_for_base = false;
};

std::string checkpoint_name(Index index);

std::vector<std::byte> encode_checkpoint(StorageId log,
                                         const EncodedCheckpoint& checkpoint);  // without `more`

// What stands before the state.
struct CheckpointFront {
  replication::BallotRuns ballots;
  std::size_t state_at = 0;  // in the file
  std::uint64_t state_bytes = 0;
  bool is_for_base = false;
};
// How long that is, according to the file's first side_header_bytes.
Result<std::size_t> checkpoint_front_bytes(Index index, std::span<const std::byte> header,
                                           std::uint64_t file_bytes);
Result<CheckpointFront> decode_checkpoint_front(StorageId log, Index index, std::span<const std::byte> front,
                                                std::uint64_t file_bytes);

// All of the file is on the disk; commit() gives it its name.
Result<StagedFile> stage_checkpoint(Folder& folder, StorageId log, const EncodedCheckpoint& checkpoint);
Result<StagedFile> stage_checkpoint(Folder& folder, StorageId log, const BaseCheckpoint& checkpoint);
// One that was written for a base, as one that stands for itself. Returns nullopt if it does so already, or cannot be read.
Result<std::optional<StagedFile>> stage_settled(Folder& folder, StorageId log, Index index);

// Durable when they return.
Result<void> write_checkpoint(Folder& folder, StorageId log, const EncodedCheckpoint& checkpoint);
Result<void> write_checkpoint(Folder& folder, StorageId log, const BaseCheckpoint& checkpoint);

Result<std::vector<Index>> list_checkpoints(Folder& folder);  // the newest first
// Durable when it returns.
Result<void> remove_checkpoints_after(Folder& folder, Index last);
// How much is written of the checkpoints that have no name yet. What cannot be looked at does not count.
std::uint64_t staged_checkpoint_bytes(Folder& folder);
// Both check the whole file, and then read the state in pieces (storage/checkpoint/state_file.hpp).
Result<StoredCheckpoint> read_checkpoint(Folder& folder, StorageId log, Index index);
// The snapshot has its state, and keeps the file open for that.
Result<replication::SnapshotPtr> read_snapshot(Folder& folder, StorageId log, Index index);

}  // namespace bellwether::storage
