// storage/log_files.hpp: the files of an open log and those who keep them: who writes records, makes the next segment
// ahead, writes checkpoints and indexes and drops the oldest part. None of them has a thread: what can wait is
// handed to a Background, the rest is done where it is asked for.
// Errors:  of the disk; after one of write or sync nothing more may be written (consensus.md S5).
// Threads: writer() and sync() by one, the others by any.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "replication/output.hpp"
#include "storage/checkpoint/checkpoint_keeper.hpp"
#include "storage/checkpoint/state_files.hpp"
#include "storage/files/background.hpp"
#include "storage/files/folder.hpp"
#include "storage/log_map.hpp"
#include "storage/log_store.hpp"
#include "storage/log_trimmer.hpp"
#include "storage/log_writer.hpp"
#include "storage/page_cache.hpp"
#include "storage/recovery/log_opening.hpp"
#include "storage/retention.hpp"
#include "storage/room_gauge.hpp"
#include "storage/segment_supply.hpp"

namespace bellwether::storage {

class LogFiles {
 public:
  struct Events {
    LogStore::Events log;                     // on_side_failure, on_room_missing, on_room
    std::function<Result<void>(Disk&)> sync;  // see LogWriter::Events
    // The state behind a base found no room: whether to try again, once there may be some. None: no.
    std::function<bool(const Error&)> waits_for_room;
    std::function<void(std::uint64_t oldest)> on_forgotten;  // nobody is to read a segment before this one
  };

  // Checkpoints may take seconds, and a log that grows fast cannot wait that long for its next segment. So they have a
  // Background of their own.
  LogFiles(OpenedLog opened, const LogOptions& options, Background& background, Background& for_checkpoints,
           Events events);

  // ---- writing
  void expect(
      const std::vector<replication::NumberedRecord>& records);  // these will be written, in this order
  LogWriter& writer() { return writer_; }
  SegmentPool& segment_pool() { return supply_.pool(); }
  Result<RecordNumber> sync();  // of all that is written; up to which record all is durable

  // ---- checkpoints and what is dropped for them
  CheckpointKeeper& checkpoints() { return checkpoints_; }
  const CheckpointKeeper& checkpoints() const { return checkpoints_; }
  void expect_checkpoint_of(std::uint64_t bytes);  // see LogStore
  // Both are for one thread at a time, and do some milliseconds' work: nullopt means that there is more to do, so call it again.
  // The snapshot comes without its state, as the name of the checkpoint, which stays (CheckpointKeeper::hold). One that
  // cannot be read is not asked for again.
  Result<std::optional<replication::SnapshotPtr>> read_snapshot(Index index);
  // Bytes of the encoded state in that checkpoint.
  Result<std::optional<Bytes>> read_state(Index index, std::uint64_t position, std::uint64_t count);
  StateFiles& state_files() { return state_files_; }
  Index base_due(std::uint64_t now_ms) const;
  void drop_before(Index base);  // which is durable

  void keep_index(const SegmentHeader& segment, SegmentIndex index);
  void expect_consumers(bool are_expected) {
    expects_consumers_.store(are_expected, std::memory_order_relaxed);
  }
  // Entries that their segments cannot give back. What was dropped meanwhile is missed by nobody.
  Result<void> add_to_repairs(const std::vector<replication::RepairedEntry>& entries);

  void leave_room_for_cleaner(std::uint64_t capacity_bytes, std::uint64_t bytes_max = UINT64_MAX) {
    supply_.leave_room_for_cleaner(capacity_bytes, bytes_max);
  }

  // Returns the size of the log's segments and of the manifest's files.
  std::uint64_t used_bytes(const Manifest& manifest) const;
  StorageId id() const { return log_; }
  Archive& archive() const { return *archive_; }
  Folder& folder() { return *folder_; }
  LogMap& map() { return *map_; }
  const LogMap& map() const { return *map_; }
  const RoomGauge& gauge() const { return gauge_; }
  RoomGauge& gauge() { return gauge_; }

 private:
  SegmentSupply& supply_with_reserves();
  LogWriter::Events writer_events();
  void drop_cached(std::uint64_t number);
  void drop_segments_before(Index base);
  Result<void> make_base(const replication::SnapshotPtr& base);

  const std::unique_ptr<Folder> folder_;
  const std::unique_ptr<Archive> archive_;
  const std::unique_ptr<LogMap> map_;
  const StorageId log_;
  const Retention retention_;
  Background& background_;
  const Events events_;
  RoomGauge gauge_;
  SegmentSupply supply_;
  CheckpointKeeper checkpoints_;
  StateFiles state_files_;
  std::atomic<std::uint64_t> expected_checkpoint_bytes_ = 0;
  std::atomic<bool> expects_consumers_ = false;
  bool has_new_segment_ = false;
  CachedSegments cached_;
  LogTrimmer trimmer_;
  LogWriter writer_;
};

}  // namespace bellwether::storage
