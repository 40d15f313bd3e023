// backup/damaged_log.hpp: finds what can still be read in the log of a stopped node, and changes nothing
// (docs/internals/storage.md, "Rebuilding a damaged directory"). Unlike a start, it does not care for lost promises.
// Errors:  a log of a newer release; one that has neither a readable checkpoint nor its first entry.
// Bounds:  the state, one segment, and 16 bytes for each entry.
// Threads: one.
#pragma once

#include <cstdint>
#include <deque>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "backup/reader.hpp"
#include "storage/archive/manifest.hpp"
#include "storage/reading/record_reader.hpp"
#include "storage/repair_file.hpp"

namespace bellwether::backup {

class DamagedLog {
 public:
  explicit DamagedLog(const std::filesystem::path& path)
      : folder_(path, storage::PosixFolder::Access::read_only) {}

  Result<void> scan(const Progress& progress);

  // This is the newest readable checkpoint, with the entries that follow it without a gap.
  const state::State& state() const { return state_; }
  replication::LogEnd end() const { return {ballots_.last_ballot(), ballots_.last()}; }
  // Returns the time of the last entry that the state has, or 0 if that entry cannot be read.
  std::uint64_t end_ms() const { return end_ms_; }
  // The node's retention had deleted these offsets.
  const storage::Cut& cut() const { return manifest_.cut; }
  // These three functions include the entries after the damage.
  Index last_seen() const { return last_seen_; }
  std::uint64_t last_seen_ms() const { return last_seen_ms_; }
  const UsedOffsets& used_offsets() const { return used_offsets_; }

  // Visits the readable batches up to the state in the log's order, those of one entry together or not at all.
  using VisitBatches = std::function<Result<void>(std::vector<StoredBatch>&)>;
  Result<void> visit(const VisitBatches& visit_batches, const Progress& progress);

 private:
  // The position is 0 for an entry that is missing.
  struct Place {
    std::size_t segment = 0;
    std::uint64_t position = 0;
  };

  Result<void> find_segments();
  void read_checkpoint_and_manifest();
  storage::RecordReader records_at(Place place);
  void scan_segment(std::size_t segment);
  void take_record(std::size_t segment, const storage::StoredRecord& record);
  void take_entry(Index index, const Entry& entry, Place place);
  Result<void> follow_entries();
  EntryPtr entry_at(Index index);
  Result<void> visit_packed(const storage::PackedFile& file, const VisitBatches& visit_batches);

  storage::PosixFolder folder_;
  std::vector<storage::SegmentHeader> segments_;
  storage::RepairedEntries repairs_;
  storage::Manifest manifest_;
  std::optional<std::size_t> loaded_segment_;
  Bytes loaded_;

  state::State state_;
  replication::BallotRuns ballots_;
  // The archive serves the entries up to this one, and `places_` has those after it.
  Index archived_ = 0;
  std::deque<Place> places_;
  // The log ended here when the next record was written. That is unknown after damage.
  std::optional<replication::LogEnd> written_end_;
  // Entries do not store the offsets of `messages`. These count back from the state, and past a gap only if a known offset
  // proves that the gap had no such message.
  Index counted_from_ = 1;
  Offset counted_offset_ = 0;
  // The segments' openings give the next offset of `messages` after these entries.
  std::map<Index, Offset> known_offsets_{{0, 0}};

  std::uint64_t end_ms_ = 0;
  Index last_seen_ = 0;
  std::uint64_t last_seen_ms_ = 0;
  UsedOffsets used_offsets_;
};

}  // namespace bellwether::backup
