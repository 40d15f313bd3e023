// backup/reader.hpp: reads a backup from its beginning to its end, and checks every byte of it on the way. The backup is a
// directory, or a stream that is fetched anew for each read.
// Errors:  a folder that is no backup; damage, with the file and the place.
// Threads: one for each reader.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>

#include "backup/archive_file.hpp"
#include "backup/contents.hpp"
#include "backup/survey.hpp"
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

  class Stream {
   public:
    virtual ~Stream() = default;
    // Visits the entries, snapshots and chunks that end at an index in [first, last]. Unset callbacks are skipped.
    virtual Result<void> read(Index first, Index last, const Visitor& visitor, const Progress& progress) = 0;
    // Sets `cluster`, `is_closed` and `complete_to_ms`, once everything has been read.
    virtual void describe(Contents& contents) const = 0;
  };
  // Reads the whole stream once, which yields both the contents and the survey.
  static Result<Reader> open(std::shared_ptr<Stream> stream, const Progress& progress);

  // Verifies every byte. The first call for a stream returns what open() has found, and reads nothing.
  Result<Survey> survey(const Progress& progress);

  // A copy that was made during a run lacks the end that its `backup.json` lists. For such a copy, this function
  // shortens contents() to what can be restored, and returns true.
  bool keep_complete_part(const Progress& progress);

 private:
  Reader() = default;
  Reader(const std::filesystem::path& path)
      : folder_(std::make_unique<storage::PosixFolder>(path, storage::PosixFolder::Access::read_only)) {}

  bool lacks_end();

  // Exactly one of these two is set.
  std::unique_ptr<storage::PosixFolder> folder_;
  std::shared_ptr<Stream> stream_;
  std::optional<Survey> first_survey_;
  Contents contents_;
};

// Returns the size of the entries, archive files and snapshots.
std::uint64_t stored_bytes(const std::filesystem::path& path, const Contents& contents);

// Surveys the backup, and verifies that it ends as its contents say.
Result<Survey> check(Reader& reader, const Progress& progress);

// Returns the first offset of the partition that a backup with this cut holds.
Offset first_kept(const state::Partition& partition, const storage::Cut& cut);
// Returns the number of the topic's messages from there on. Those that compaction has removed count, too.
std::uint64_t count_kept(const state::Topics& topics, const state::Topic& topic, const storage::Cut& cut);

// The state that a base stands for.
Result<state::State> state_of(const replication::SnapshotPtr& base);

}  // namespace bellwether::backup
