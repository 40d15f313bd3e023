// storage/segmented_log.hpp: the log as segments of one folder, with its threads: one that writes, some that read, one for
// checkpoints, the cleaner, and one for the rest.
// Errors, Threads: as in log_store.hpp.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "storage/checkpoint/checkpoint_backfill.hpp"
#include "storage/cleaner/cleaner_thread.hpp"
#include "storage/disk_writer.hpp"
#include "storage/files/folder.hpp"
#include "storage/files/job_thread.hpp"
#include "storage/log_files.hpp"
#include "storage/log_store.hpp"
#include "storage/reading/reader_pool.hpp"

namespace bellwether::storage {

class SegmentedLog final : public LogStore {
 public:
  static Result<Opened> open(std::unique_ptr<Folder> folder, const LogOptions& options, Events events,
                             const std::function<void(double)>& progress);

  ~SegmentedLog() override { close(); }

  void write(std::vector<replication::NumberedRecord> records) override;
  std::size_t unsynced_bytes() const override { return writer_.unsynced_bytes(); }
  replication::Room room(std::uint64_t more) const override { return files_.gauge().room(more); }
  bool fits(std::uint64_t more) const override { return files_.gauge().fits(more); }
  void read(Index from, Index end, std::size_t bytes_max, ReadDone done) override;
  void read_messages(Offset from, Index end, std::size_t bytes_max, MessagesDone done) override;
  void read_parts(std::shared_ptr<GroupPicker> picker, Index end, std::function<void()> done) override {
    readers_.read_parts(std::move(picker), end, std::move(done));
  }
  void expect_consumers(bool are_expected) override { files_.expect_consumers(are_expected); }
  void write_repair(std::vector<replication::RepairedEntry> entries, RepairDone done) override;
  Index checkpoint_due() const override { return files_.checkpoints().due(); }
  void write_checkpoint(EncodedCheckpoint checkpoint, CheckpointDone done) override;
  void expect_checkpoint_of(std::uint64_t bytes) override { files_.expect_checkpoint_of(bytes); }
  std::uint64_t position_behind(Index index) const override { return files_.map().position_behind(index); }
  BaseMark base() const override { return files_.map().base(); }
  Index base_due(std::uint64_t now_ms) const override { return files_.base_due(now_ms); }
  void prepare_base(std::uint64_t now_ms) override { backfill_.look(now_ms); }
  void read_snapshot(Index index, SnapshotDone done) override;
  void read_state(Index index, std::uint64_t position, std::uint64_t count, StateDone done) override;
  void write_snapshot(replication::SnapshotPtr snapshot, CheckpointDone done) override;
  ManifestPtr archive() const override { return files_.archive().manifest(); }
  Retention retention() const override { return options_.retention; }
  std::optional<DiskSpace> space() const override { return files_.gauge().space(); }
  void wake_writer() override {
    writer_.hand_over(std::make_shared<const std::vector<replication::NumberedRecord>>());
  }
  SegmentNumbers segments_in_use() const override;
  bool is_base_broken() const override { return files_.checkpoints().is_base_broken(); }
  void start_cleaner(const CleanerEvents& events) override;
  void tell_cleaner(CleanerView&& view) override { cleaner_->on_view(std::move(view)); }
  void tell_cleaner(NodeId from, Message message) override { cleaner_->on_message(from, std::move(message)); }
  void read_archive(Index from, Index to, ChunkDone done) override {
    cleaner_->read(from, to, std::move(done));
  }
  void close() override;

 private:
  SegmentedLog(OpenedLog opened, Index checkpoint, const LogOptions& options, const Events& events);
  LogFiles::Events files_events(const Events& events);
  void close_idle_later();

  RecordNumber last_record_ = 0;  // that was handed over and asks for a sync
  bool closes_idle_ = false;      // soon; the reader thread's own
  JobThread housekeeper_;
  JobThread checkpointer_;
  LogFiles files_;
  DiskWriter writer_;
  ReaderPool readers_;
  EntryReader& reader_ = readers_.first();
  CheckpointBackfill backfill_;
  const LogOptions options_;
  std::optional<CleanerThread> cleaner_;
};

}  // namespace bellwether::storage
