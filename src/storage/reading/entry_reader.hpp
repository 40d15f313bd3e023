// storage/reading/entry_reader.hpp: the reader thread: reads entries back from the segments, never behind a sync or an
// append.
// Errors:  an entry that cannot be read or fails its check goes to `done` of that read alone; what a repair file holds
//          instead counts as read. Where else there are whole entries in the same segment they are found.
// Threads: stop() from one thread, the others from any; `done` runs on the reader thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "storage/files/job_thread.hpp"
#include "storage/log_map.hpp"
#include "storage/log_store.hpp"
#include "storage/reading/record_reader.hpp"
#include "storage/reading/segment_files.hpp"
#include "storage/reading/segment_indexes.hpp"
#include "storage/reading/segment_repairs.hpp"

namespace bellwether::storage {

class EntryReader {
 public:
  using OnDamage = std::function<void(const Damage&)>;

  EntryReader(Folder& folder, const LogMap& map, SegmentIndexes::OnRebuilt on_rebuilt,
              OnDamage on_damage = {})
      : map_(map),
        on_damage_(std::move(on_damage)),
        files_(folder),
        indexes_(folder, map, files_, std::move(on_rebuilt)),
        repairs_(folder, map) {}
  ~EntryReader() { stop(); }
  EntryReader(const EntryReader&) = delete;
  EntryReader& operator=(const EntryReader&) = delete;

  void read(Index from, Index end, std::size_t bytes_max, LogStore::ReadDone done);
  void forget_before(std::uint64_t segment);    // their files are going
  void forget_repairs() { repairs_.forget(); }  // on its thread: there is a new one
  // Something else that is to be read, in its turn.
  void run_soon(std::function<void()> request) { thread_.add(std::move(request)); }
  // Drops the requests that wait: their `done` is not called.
  void stop() { thread_.stop_now(); }

  // ---- for what runs on the reader thread, or for a caller that never uses that thread
  Result<std::vector<EntryPtr>> read_now(Index from, Index end, std::size_t bytes_max);
  Result<EntriesFrom> read_messages_now(Offset from, Index end, std::size_t bytes_max);
  // Also reads entries before the base whose segments are still there. The caller checks their ballots.
  Result<EntriesFrom> read_for_archive(Index from, Index end, std::size_t bytes_max);
  // Returns an entry before which all entries are older than `time_ms`.
  Result<Index> before_time(std::uint64_t time_ms);
  // Returns an offset of `messages` that is at most that of this entry, and at most one run of the index before it.
  Result<Offset> offset_before(Index index);
  SegmentIndexes& indexes() { return indexes_; }
  SegmentFiles& files() { return files_; }

 private:
  struct Place {  // of an entry
    Index index = 0;
    Offset offset = 0;
  };
  // Entries that follow one another in one segment.
  struct Run {
    SegmentPlace place;
    IndexPoint point;
    Index end = 0;
    replication::BallotRuns ballots;
  };
  // False: enough.
  using Visit = std::function<bool(const Place& place, const EntryPtr& entry)>;

  Result<std::vector<EntryPtr>> collect(Index from, Index end, std::size_t bytes_max);
  Result<Place> find(Offset offset, Index end);
  Error explained(Error error, bool is_dropped);
  Result<Run> run_holding(Index index);
  Result<Run> stored_run_holding(Index index);
  Result<Run> run_bringing(Offset offset);
  // What cannot be read before `needed` is passed over; offsets are of no use from there on.
  Result<void> visit(const Run& run, Index needed, const Visit& visit);
  // The next entry of the log that can be read; none: up to the end of the segment there is none.
  Result<std::optional<StoredRecord>> next_entry(RecordReader& records,
                                                 const replication::BallotRuns& ballots);
  std::unexpected<Error> damaged(const SegmentHeader& segment, Index first, Index last);

  const LogMap& map_;
  const OnDamage on_damage_;
  SegmentFiles files_;
  SegmentIndexes indexes_;
  SegmentRepairs repairs_;
  std::uint64_t broken_at_ = 0;  // in the log, where the read has met no record; 0: nowhere
  Damage met_;                   // by the read that has failed with LogError::damaged

  JobThread thread_;  // last: it uses everything else
};

}  // namespace bellwether::storage
