// storage/archive/manifest.hpp: the list of the archive's files, and what the archive as a whole stands for
// (docs/internals/retention.md, RT4).
// Threads: immutable once it is shared.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "replication/snapshot.hpp"
#include "storage/archive/packed_file.hpp"

namespace bellwether::storage {

struct Manifest {
  // Older runs of ballots are forgotten.
  static constexpr std::size_t ballots_max = 4096;

  std::uint64_t serial = 0;
  // The files have every batch of the entries up to `end` that is after the cut and live in the state after the
  // entry `cleaned_at`.
  Index end = 0;
  Index cleaned_at = 0;
  Cut cut = {};
  // No file has later offsets, so most reads need not search the archive.
  state::NextOffsets next_offsets = {};
  // The ballots tell whether another member or a backup continues the same history (OC8).
  Ballots ballots = {};
  // The files are in the log's order. The entries between two files have no live batch.
  std::vector<PackedFile> files = {};
};

using ManifestPtr = std::shared_ptr<const Manifest>;

// Returns the empty archive of a log that has dropped everything up to this base, which may be null.
Manifest manifest_after(const replication::SnapshotPtr& base);

std::string encode_manifest(const Manifest& manifest);
Result<Manifest> decode_manifest(const Bytes& bytes);

}  // namespace bellwether::storage
