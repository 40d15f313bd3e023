// backup/reader.hpp: reads a backup from its beginning to its end, and checks every byte of it on the way.
// Errors:  a folder that is no backup; damage, with the file and the place.
// Threads: one for each reader.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>

#include "backup/archive_file.hpp"
#include "backup/contents.hpp"
#include "base/result.hpp"
#include "protocol/entry.hpp"
#include "replication/snapshot.hpp"
#include "state/state_machine.hpp"
#include "storage/files/posix_folder.hpp"

namespace bellwether::backup {

// The argument is the share of the work that is done, 0 to 1.
using Progress = std::function<void(double)>;

class Reader {
 public:
  static Result<Reader> open(const std::filesystem::path& path);

  const Contents& contents() const { return contents_; }
  // `base` is that of a stretch. Returns null for 0.
  Result<replication::SnapshotPtr> snapshot(Index base);

  using VisitEntry = std::function<Result<void>(Index index, const EntryPtr& entry)>;
  Result<void> for_each_entry(const Stretch& stretch, const VisitEntry& visit);

  struct Visitor {
    VisitChunk on_chunk = [](const storage::ArchiveChunk&) { return Result<void>(); };
    std::function<Result<void>(const replication::SnapshotPtr&)> on_snapshot = {};
    VisitEntry on_entry = {};
  };
  // Visits everything up to the entry `last` in the log's order. Only a read of all entries finds out whether they
  // belong together.
  Result<void> read(Index last, const Visitor& visitor, const Progress& progress);

  // A copy that was made during a run lacks the end that its `backup.json` lists. For such a copy, this function
  // shortens contents() to what can be restored, and returns true.
  bool keep_complete_part(const Progress& progress);

 private:
  Reader(const std::filesystem::path& path)
      : folder_(std::make_unique<storage::PosixFolder>(path, storage::PosixFolder::Access::read_only)) {}

  bool lacks_end();

  std::unique_ptr<storage::PosixFolder> folder_;
  Contents contents_;
};

// Returns the size of the entries, archive files and snapshots.
std::uint64_t stored_bytes(const std::filesystem::path& path, const Contents& contents);

// Verifies the backup, and returns the state after its last entry. Sets `*cut` to what the nodes' retention had
// deleted before the backup began.
Result<state::State> check(Reader& reader, const Progress& progress, storage::Cut* cut = nullptr);

// Returns the first offset of the partition that a backup with this cut holds.
Offset first_kept(const state::Partition& partition, const storage::Cut& cut);
// Returns the number of the topic's messages from there on. Those that compaction has removed count, too.
std::uint64_t count_kept(const state::Topics& topics, const state::Topic& topic, const storage::Cut& cut);

// The state that a base stands for.
Result<state::State> state_of(const replication::SnapshotPtr& base);

}  // namespace bellwether::backup
