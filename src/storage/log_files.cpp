#include "storage/log_files.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "storage/format/segment_format.hpp"
#include "storage/index_file.hpp"
#include "storage/repair_file.hpp"

namespace bellwether::storage {
namespace {

// The record that does not fit any more behind the others leaves its room in the segment before.
std::uint64_t surely_in_a_segment(const LogOptions& options) {
  const std::uint64_t overhead =
      segment_header_bytes + record_header_bytes + opening_bytes + ending_record_bytes;
  const std::uint64_t lost = overhead + std::min(options.reserve.one_step, options.segment_bytes / 2);
  return options.segment_bytes - std::min(options.segment_bytes, lost);
}

}  // namespace

LogFiles::LogFiles(OpenedLog opened, const LogOptions& options, Background& background,
                   Background& for_checkpoints, Events events)
    : folder_(std::move(opened.folder)),
      archive_(std::move(opened.archive)),
      map_(std::move(opened.map)),
      log_(opened.end.segment.header.log),
      retention_(options.retention),
      background_(background),
      events_(std::move(events)),
      gauge_(options.reserve, surely_in_a_segment(options)),
      supply_(*folder_, background, gauge_, options, std::move(opened.spare), events_.log),
      checkpoints_(*folder_, log_, for_checkpoints, *map_, !options.retention.keeps_all(),
                   std::move(opened.checkpoints), events_.log.on_side_failure),
      state_files_(*folder_, log_),
      cached_(options.backlog_cache_bytes / options.segment_bytes),
      trimmer_(*folder_, background, supply_.pool(), events_.log.on_side_failure),
      writer_(supply_with_reserves(), *map_, gauge_, std::move(opened.end), writer_events()) {
  if (archive_->manifest()) checkpoints_.keep_some_for_the_base();
}

// The writer asks for the next segment at once, long before the cleaner can claim its space (RT12).
SegmentSupply& LogFiles::supply_with_reserves() {
  if (const ManifestPtr manifest = archive_->manifest()) {
    expect_checkpoint_of(0);
    leave_room_for_cleaner(used_bytes(*manifest) + folder_->free_bytes().value_or(0));
  }
  return supply_;
}

std::uint64_t LogFiles::used_bytes(const Manifest& manifest) const {
  std::uint64_t bytes = 0;
  for (const SegmentPlace& segment : map_->segments()) bytes += segment.header.bytes;
  for (const PackedFile& file : manifest.files) bytes += file.bytes;
  return bytes;
}

LogWriter::Events LogFiles::writer_events() {
  return {.sync = events_.sync ? events_.sync : [](Disk& disk) { return disk.sync(); },
          .on_segment_full =
              [this](const SegmentPlace& place, SegmentIndex index) {
                const bool is_backlog = expects_consumers_ && !index.parts().lists().empty();
                keep_index(place.header, std::move(index));
                for (const auto number : cached_.on_full(place.header.number, is_backlog))
                  drop_cached(number);
                checkpoints_.on_segment_full(place);
                has_new_segment_ = true;
                expect_checkpoint_of(expected_checkpoint_bytes_);
              },
          .make_base = [this](const replication::SnapshotPtr& base) { return make_base(base); },
          .on_base_durable = [this](Index base) { drop_before(base); }};
}

// A state may have grown to many times its last checkpoint. That one counts, too, because it has the tables.
void LogFiles::expect_checkpoint_of(std::uint64_t bytes) {
  expected_checkpoint_bytes_ = bytes;
  supply_.leave_room_for(std::max(bytes, checkpoints_.newest_bytes()));
}

Result<void> LogFiles::make_base(const replication::SnapshotPtr& base) {
  for (;;) {
    auto made = checkpoints_.make_base(base);
    const bool may_pass = !made && is_no_room(made.error().code) && events_.waits_for_room;
    if (!may_pass || !events_.waits_for_room(made.error())) return made;
  }
}

void LogFiles::expect(const std::vector<replication::NumberedRecord>& records) {
  std::uint64_t bytes = 0;
  for (const auto& [number, record] : records) bytes += stored_bytes(record);
  gauge_.hand_over(bytes);
}

Result<RecordNumber> LogFiles::sync() {
  auto durable = writer_.sync();
  if (durable) checkpoints_.on_durable(*durable);
  // A segment that a purge ends right after a snapshot has nothing after the base, and no later base may come.
  if (durable && std::exchange(has_new_segment_, false)) {
    if (const Index base = map_->base().index; base > 0 && map_->frees_a_segment(base))
      drop_segments_before(base);
  }
  return durable;
}

Result<std::optional<replication::SnapshotPtr>> LogFiles::read_snapshot(Index index) {
  checkpoints_.hold(index);
  const auto is_whole = state_files_.prepare(index);
  if (!is_whole) {
    checkpoints_.forget(index);
    return std::unexpected(is_whole.error());
  }
  if (!*is_whole) return std::nullopt;
  replication::SnapshotPtr snapshot = state_files_.snapshot(index);
  // A former base that stays open after its removal would take the space of the next checkpoint.
  if (const auto space = gauge_.space(); space && space->is_nearly_full()) state_files_.close_all();
  return snapshot;
}

Result<std::optional<Bytes>> LogFiles::read_state(Index index, std::uint64_t position, std::uint64_t count) {
  const auto is_whole = state_files_.prepare(index);
  if (is_whole && !*is_whole) return std::nullopt;
  auto bytes = is_whole ? state_files_.read(index, position, count) : std::unexpected(is_whole.error());
  if (bytes) return *std::move(bytes);
  checkpoints_.on_broken(index);
  return std::unexpected(std::move(bytes.error()));
}

// Nobody who needs the base can be given it if its checkpoint is broken. So the next one takes its place, whatever is to be
// kept of the log: a restart would do the same. If that one is broken, too, who tries to read it has it forgotten.
Index LogFiles::base_due(std::uint64_t now_ms) const {
  if (checkpoints_.is_base_broken()) {
    const std::vector<Index> all = checkpoints_.all();
    const auto next = std::ranges::upper_bound(all, map_->base().index);
    return next == all.end() ? 0 : *next;
  }
  if (retention_.keeps_all() || archive_->manifest()) return 0;
  return map_->base_to_choose(checkpoints_.all(), retention_, now_ms);
}

void LogFiles::drop_before(Index base) {
  drop_segments_before(base);
  checkpoints_.on_base_durable(base);
}

// Nobody is sent to a file any more before it goes.
void LogFiles::drop_segments_before(Index base) {
  // Only a damaged checkpoint takes the base beyond the archive, which then still needs the segments (RT4).
  const ManifestPtr manifest = archive_->manifest();
  const std::uint64_t oldest = map_->forget_before(manifest ? std::min(base, manifest->end) : base);
  if (events_.on_forgotten) events_.on_forgotten(oldest);
  trimmer_.trim(oldest);
}

void LogFiles::keep_index(const SegmentHeader& segment, SegmentIndex index) {
  background_.add([this, segment, index = std::move(index)] {
    const auto written = write_index(*folder_, segment, index);
    if (!written && events_.log.on_side_failure) events_.log.on_side_failure(written.error());
  });
}

void LogFiles::drop_cached(std::uint64_t number) {
  background_.add([this, name = segment_name(number)] {
    if (const auto disk = folder_->open(name))
      (*disk)->drop_cached();  // it may be gone, or damaged: told elsewhere
  });
}

Result<void> LogFiles::add_to_repairs(const std::vector<replication::RepairedEntry>& entries) {
  std::map<std::uint64_t, std::pair<SegmentHeader, RepairedEntries>> segments;
  for (const auto& [index, entry] : entries) {
    const auto found = map_->holding(index);
    if (!found) continue;
    auto& [segment, repaired] = segments[found->place.header.number];
    segment = found->place.header;
    repaired[index] = entry;
  }
  for (auto& [number, repair] : segments) {
    auto added = add_to_repair(*folder_, repair.first, std::move(repair.second));
    if (!added) return added;
  }
  return {};
}

}  // namespace bellwether::storage
