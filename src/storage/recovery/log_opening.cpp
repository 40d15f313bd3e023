#include "storage/recovery/log_opening.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "storage/checkpoint/checkpoint_file.hpp"
#include "storage/page_cache.hpp"
#include "storage/recovery/doubt.hpp"
#include "storage/recovery/recovery.hpp"
#include "storage/recovery/salvage.hpp"
#include "storage/segment_list.hpp"

namespace bellwether::storage {
namespace {

// A start that cannot write has no damaged log. Without room another start may go better, else the disk has failed.
Error of_writing(Error error) {
  return is_disk_failure(error.code) ? as_disk_failure(std::move(error)) : error;
}

// What a crash left of a file that was being made.
Result<void> remove_unfinished(Folder& folder) {
  const auto names = folder.list();
  if (!names) return std::unexpected(names.error());
  for (const std::string& name : *names) {
    if (!name.ends_with(staging_suffix)) continue;
    if (auto removed = folder.remove(name); !removed) return removed;
  }
  return {};
}

Result<void> make_first_segment(Folder& folder, const LogOptions& options) {
  const auto checkpoints = list_checkpoints(folder);
  if (!checkpoints) return std::unexpected(checkpoints.error());
  if (!checkpoints->empty()) return damaged_log(folder.name(), "its segments are missing");
  const SegmentHeader header{.log = StorageId{options.draw_id()},
                             .number = 1,
                             .file = FileId{options.draw_id()},
                             .start = 0,
                             .bytes = options.segment_bytes};
  const auto made = make_segment(folder, header);
  return made ? Result<void>() : std::unexpected(made.error());
}

Result<OpenSegment> open_segment(Folder& folder, const SegmentHeader& header) {
  auto disk = folder.open(segment_name(header.number));
  if (!disk) return std::unexpected(std::move(disk.error()));
  return OpenSegment{header, *std::move(disk)};
}

// A reused file may still have bytes of a dropped segment, and nothing else would clear them.
Result<OpenSegment> open_spare(Folder& folder, const SegmentHeader& header, bool is_stale) {
  auto spare = open_segment(folder, header);
  if (!spare || !is_stale) return spare;
  Disk& disk = *spare->disk;
  if (auto cleared = disk.clear_from(segment_header_bytes).and_then([&disk] { return disk.sync(); });
      !cleared)
    return std::unexpected(of_writing(std::move(cleared.error())));
  return spare;
}

Result<std::vector<ListedSegment>> list_or_make_segments(Folder& folder, const LogOptions& options,
                                                         bool& is_new) {
  auto segments = list_segments(folder);
  is_new = segments && segments->empty();
  if (!is_new) return segments;
  if (auto made = make_first_segment(folder, options); !made)
    return std::unexpected(of_writing(std::move(made.error())));
  return list_segments(folder);
}

constexpr const char* still_missing =
    "entries that an earlier start could not read are not back yet: this node gets them from the others, and "
    "until it has them it stands for no election and votes only for a member that has them";

constexpr const char* in_doubt =
    "this data directory was copied or restored, and nobody can tell from it what this node has promised and "
    "confirmed since then. The node takes part again when the other members have told it";

// Whether somebody else may have what damage took here: else the only copy is left as it is.
bool has_others(const replication::StableState& state, const LogOptions& options) {
  const auto& members = state.decided_state().members().all();
  if (members.empty()) return options.has_others;
  return std::ranges::any_of(members, [&](const auto& member) { return member.first != options.self; });
}

// In a log that may be made anew nobody has promised anything yet: it belongs to no member.
bool notices_copies(const LogOptions& options) { return !options.may_create; }

Result<LogReading> go_on_after(const Error& damage, Folder& folder,
                               const std::vector<ListedSegment>& segments, const LogOptions& options) {
  auto left = read_log(folder, segments, {}, OnDamage::go_on);
  if (!left) return left;
  if (!has_others(left->state, options)) return std::unexpected(damage);
  if (!left->salvage) return left;
  if (left->is_copy && notices_copies(options)) left->salvage->opening.lost = replication::beyond_every_log;
  if (auto done = carry_out(folder, *left->salvage, left->state, FileId{options.draw_id()}); !done)
    return std::unexpected(of_writing(std::move(done.error())));
  const auto listed = list_segments(folder);
  if (!listed) return std::unexpected(listed.error());
  auto again = read_log(folder, *listed, {});
  if (again)
    again->report.notes.insert(again->report.notes.begin(), left->report.notes.begin(),
                               left->report.notes.end());
  return again;
}

Result<LogReading> read_or_go_on(Folder& folder, const std::vector<ListedSegment>& segments,
                                 const LogOptions& options, const std::function<void(double)>& progress) {
  auto reading = read_log(folder, segments, progress);
  const bool is_missing_some =
      reading && reading->state.lost().index > 0 && reading->state.lost() != replication::beyond_every_log;
  if (is_missing_some) reading->report.notes.emplace_back(still_missing);
  if (reading || reading.error().code != std::errc::bad_message) return reading;
  return go_on_after(reading.error(), folder, segments, options);
}

Result<LogReading> read_or_doubt(Folder& folder, const std::vector<ListedSegment>& segments,
                                 const LogOptions& options, const std::function<void(double)>& progress) {
  if (notices_copies(options) && are_copies(segments)) {
    if (auto synced = sync_copies(folder, segments); !synced)
      return std::unexpected(as_disk_failure(std::move(synced.error())));
  }
  auto reading = read_or_go_on(folder, segments, options, progress);
  if (reading && reading->is_copy && notices_copies(options)) {
    auto begun = begin_doubt(folder, *std::move(reading), FileId{options.draw_id()});
    if (!begun) return std::unexpected(of_writing(std::move(begun.error())));
    const auto listed = list_segments(folder);
    if (!listed) return std::unexpected(listed.error());
    reading = read_or_go_on(folder, *listed, options, {});
  }
  if (reading && reading->state.lost() == replication::beyond_every_log)
    reading->report.notes.emplace_back(in_doubt);
  return reading;
}

// Not before the log is accepted: a start that refuses destroys nothing.
Result<LogEnd> settle(Folder& folder, LogReading& reading) {
  if (auto removed = remove_unfinished(folder); !removed) return std::unexpected(std::move(removed.error()));
  auto segment = open_segment(folder, reading.segment);
  if (!segment) return std::unexpected(std::move(segment.error()));
  if (auto settled = settle_end(folder, *segment->disk, reading); !settled)
    return std::unexpected(std::move(settled.error()));
  if (auto settled = settle_base(*segment->disk, reading); !settled)
    return std::unexpected(std::move(settled.error()));
  return LogEnd{.segment = *std::move(segment),
                .position = reading.position,
                .told_to = reading.told_to,
                .opening = std::move(reading.opening)};
}

}  // namespace

Result<OpenedLog> open_log(std::unique_ptr<Folder> folder, const LogOptions& options,
                           const std::function<void(double)>& progress) {
  if (!options.may_create) {
    const auto there = has_segments(*folder);
    const bool is_lost = there ? !*there : there.error().code == std::errc::no_such_file_or_directory;
    if (is_lost) return failure(std::errc::no_such_file_or_directory, "there is no log in " + folder->name());
  }
  // A name may have come from the system's memory alone, if only the process had died: what is begun under it
  // would be gone with it.
  if (auto synced = folder->sync(); !synced)
    return std::unexpected(as_disk_failure(std::move(synced.error())));
  // So may the bytes, if a sync had failed before.
  if (auto forgotten = forget_newest_segments(*folder); !forgotten)
    return std::unexpected(std::move(forgotten.error()));
  bool is_new = false;
  auto segments = list_or_make_segments(*folder, options, is_new);
  if (!segments) return std::unexpected(std::move(segments.error()));
  auto archive = Archive::open(*folder, segments->front().header.log);
  if (!archive) return std::unexpected(std::move(archive.error()));
  auto reading = read_or_doubt(*folder, *segments, options, progress);
  if (!reading) return std::unexpected(std::move(reading.error()));
  auto end = settle(*folder, *reading);
  if (!end) return std::unexpected(of_writing(std::move(end.error())));
  std::optional<OpenSegment> spare;
  if (reading->spare) {
    auto opened = open_spare(*folder, *reading->spare, reading->is_spare_stale);
    if (!opened) return std::unexpected(std::move(opened.error()));
    spare = *std::move(opened);
  }
  const Index base = index_of(reading->state.base());
  reading->report.base = base;
  reading->report.is_new = is_new;
  reading->report.checkpoint = reading->checkpoint;
  return OpenedLog{
      .folder = std::move(folder),
      .archive = *std::move(archive),
      .map = std::move(reading->map),
      .end = *std::move(end),
      .spare = std::move(spare),
      .checkpoints = {.due = reading->checkpoint_due > reading->checkpoint ? reading->checkpoint_due
                                                                           : LogStore::no_checkpoint_due,
                      .there = std::move(reading->checkpoints),
                      .base = base,
                      .newest = reading->checkpoint},
      .state = std::move(reading->state),
      .report = std::move(reading->report)};
}

}  // namespace bellwether::storage
