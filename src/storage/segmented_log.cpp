#include "storage/segmented_log.hpp"

#include <utility>

#include "base/assert.hpp"

namespace bellwether::storage {
namespace {

constexpr std::chrono::seconds idle_files_close_after{30};

}  // namespace

Result<LogStore::Opened> SegmentedLog::open(std::unique_ptr<Folder> folder, const LogOptions& options,
                                            Events events, const std::function<void(double)>& progress) {
  auto opened = open_log(std::move(folder), options, progress);
  if (!opened) return std::unexpected(std::move(opened.error()));
  auto state = std::move(opened->state);
  auto report = std::move(opened->report);
  std::unique_ptr<SegmentedLog> store(
      new SegmentedLog(*std::move(opened), report.checkpoint, options, events));
  if (report.base > 0) store->files_.drop_before(report.base);  // what the last run had not got to
  return Opened{std::move(store), std::move(state), std::move(report)};
}

SegmentedLog::SegmentedLog(OpenedLog opened, Index checkpoint, const LogOptions& options,
                           const Events& events)
    : files_(std::move(opened), options, housekeeper_, checkpointer_, files_events(events)),
      writer_(files_, events),
      readers_(
          files_.archive(), files_.map(),
          [this](const SegmentHeader& segment, const SegmentIndex& index) {
            files_.keep_index(segment, index);
          },
          [this, report = events.on_damage](const Damage& damage) {
            files_.segment_pool().on_damage();
            if (report) report(damage);
          }),
      backfill_(files_, reader_, checkpointer_, options.retention, checkpoint, events.on_side_failure),
      options_(options) {}

LogFiles::Events SegmentedLog::files_events(const Events& events) {
  return {.log = events,
          .sync = [this](Disk& disk) { return writer_.sync_and_measure(disk); },
          .waits_for_room = [this](const Error& error) { return writer_.waits_for_room(error); },
          .on_forgotten = [this](std::uint64_t oldest) { readers_.forget_before(oldest); }};
}

void SegmentedLog::write(std::vector<replication::NumberedRecord> records) {
  if (records.empty()) return;
  for (const auto& [number, record] : records) {
    if (!is_hint(record)) last_record_ = number;
  }
  writer_.hand_over(std::make_shared<const std::vector<replication::NumberedRecord>>(std::move(records)));
}

void SegmentedLog::write_checkpoint(EncodedCheckpoint checkpoint, CheckpointDone done) {
  files_.checkpoints().hand_over(std::move(checkpoint), last_record_, std::move(done));
}

// A part at a time, so that other reads have their turn in between.
void SegmentedLog::read_snapshot(Index index, SnapshotDone done) {
  reader_.run_soon([this, index, done = std::move(done)]() mutable {
    auto snapshot = files_.read_snapshot(index);
    if (!snapshot) return done(std::unexpected(std::move(snapshot.error())));
    if (!*snapshot) return read_snapshot(index, std::move(done));
    close_idle_later();
    done(**std::move(snapshot));
  });
}

void SegmentedLog::read_state(Index index, std::uint64_t position, std::uint64_t count, StateDone done) {
  reader_.run_soon([this, index, position, count, done = std::move(done)]() mutable {
    auto bytes = files_.read_state(index, position, count);
    if (!bytes) return done(std::unexpected(std::move(bytes.error())));
    if (!*bytes) return read_state(index, position, count, std::move(done));
    close_idle_later();
    done(**std::move(bytes));
  });
}

// An open file that was removed takes room on the disk.
void SegmentedLog::close_idle_later() {
  if (std::exchange(closes_idle_, true)) return;
  housekeeper_.add_after(idle_files_close_after, [this] {
    reader_.run_soon([this] {
      closes_idle_ = false;
      files_.state_files().close_idle();
      if (!files_.state_files().is_empty()) close_idle_later();
    });
  });
}

void SegmentedLog::write_snapshot(replication::SnapshotPtr snapshot, CheckpointDone done) {
  checkpointer_.add([this, snapshot = std::move(snapshot), done = std::move(done)] {
    done(files_.checkpoints().write_base(snapshot));
  });
}

void SegmentedLog::read(Index from, Index end, std::size_t bytes_max, ReadDone done) {
  BELLWETHER_ASSERT(from < end);
  reader_.read(from, end, bytes_max, std::move(done));
}

void SegmentedLog::read_messages(Offset from, Index end, std::size_t bytes_max, MessagesDone done) {
  reader_.run_soon([=, this] { done(reader_.read_messages_now(from, end, bytes_max)); });
}

void SegmentedLog::write_repair(std::vector<replication::RepairedEntry> entries, RepairDone done) {
  housekeeper_.add([this, entries = std::move(entries), done = std::move(done)] {
    readers_.forget_repairs([done, written = files_.add_to_repairs(entries)] { done(written); });
  });
}

void SegmentedLog::start_cleaner(const CleanerEvents& events) {
  cleaner_.emplace(files_, options_, events, [this](Index index) { backfill_.make(index); });
}

SegmentNumbers SegmentedLog::segments_in_use() const {
  const std::vector<SegmentPlace> segments = files_.map().segments();
  return {segments.front().header.number, segments.back().header.number};
}

void SegmentedLog::close() {
  if (cleaner_) cleaner_->stop();
  writer_.stop();
  housekeeper_.stop();
  checkpointer_.stop();
  readers_.stop();
}

}  // namespace bellwether::storage
