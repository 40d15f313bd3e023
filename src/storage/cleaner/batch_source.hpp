// storage/cleaner/batch_source.hpp: reads what this member has of a range of decided entries, from the archive or
// the log. This is the only place where batches are taken out of segments (docs/internals/retention.md, RT1).
// Errors:  a read ends before damage, or fails if it begins there. It never passes over damage (RT7).
// Threads: the cleaner's.
#pragma once

#include <map>
#include <optional>

#include "storage/log_files.hpp"
#include "storage/reading/entry_reader.hpp"

namespace bellwether::storage {

// `offset` is that of the entry's first message in the topic `messages`, and is moved past the entry.
void append_batches_of(Index index, const Entry& entry, Offset& offset, std::vector<StoredBatch>& batches);

class BatchSource {
 public:
  BatchSource(LogFiles& files, std::size_t chunk_bytes) : files_(files), chunk_bytes_(chunk_bytes) {}

  // Returns the live batches of at least one entry of (from, to]. The log is decided and durable up to `settled`.
  // The read costs about `bytes_max`.
  Result<ArchiveChunk> read(const Manifest& manifest, const state::LiveTable& table, Index settled,
                            Index from, Index to, std::size_t bytes_max);
  std::size_t chunk_bytes() const { return chunk_bytes_; }

  // Returns the exact usage of a full segment's entries after `from`, or nullopt if it has to be scanned.
  std::optional<Usage> usage_of(const SegmentPlace& segment, Index from);
  // Scans one chunk more of a decided segment. Returns true once usage_of() knows the segment.
  Result<bool> scan(const SegmentPlace& segment, Index from);

  bool can_read_entry(Index index) { return read_entries(index - 1, index, chunk_bytes_).has_value(); }

  // Returns nullopt if the entry cannot be read.
  std::optional<std::uint64_t> time_of_entry(Index index) {
    const auto read = read_entries(index - 1, index, 1);
    return read && !read->entries.empty() ? std::optional(read->entries.front()->time_ms) : std::nullopt;
  }

  // Frees the buffers, and closes the files, which may have been removed.
  void close() { entries_.reset(); }
  std::uint64_t read_bytes() const { return read_bytes_; }

 private:
  struct Scan {
    std::uint64_t segment = 0;
    Index position = 0;
    UsageTally tally = {};
  };

  Result<ArchiveChunk> read_archive(const Manifest& manifest, Index from, Index to, std::size_t bytes_max);
  Result<ArchiveChunk> read_log(const Cut& cut, const state::LiveTable& table, Index from, Index to,
                                std::size_t bytes_max);
  Result<replication::BallotRuns> ballots_from(Index from);
  EntryReader& entries();
  Result<EntriesFrom> read_entries(Index from, Index to, std::size_t bytes_max);
  void save(const SegmentHeader& segment, Usage usage);

  LogFiles& files_;
  const std::size_t chunk_bytes_;
  std::optional<EntryReader> entries_;
  Scan scan_;
  replication::BallotRuns before_base_;
  // These usages found no space on the disk.
  std::map<std::uint64_t, Usage> unsaved_;
  std::uint64_t read_bytes_ = 0;
};

}  // namespace bellwether::storage
