#include "storage/recovery/doubt.hpp"

#include <string>
#include <utility>

#include "storage/checkpoint/checkpoint_file.hpp"
#include "storage/format/batch_encoder.hpp"
#include "storage/segment_supply.hpp"

namespace bellwether::storage {
namespace {

Result<void> sync_file(Folder& folder, const std::string& name) {
  const auto disk = folder.open(name);
  if (!disk) return std::unexpected(disk.error());
  return (*disk)->sync();
}

// The next segment has its name before this one says that the log goes on there.
Result<void> end_segment(Folder& folder, Disk& disk, LogReading& reading, FileId file) {
  if (!reading.spare) {
    auto made = make_segment(folder, header_after(reading.segment, reading.segment.bytes, file));
    if (!made) return std::unexpected(std::move(made.error()));
    reading.spare = made->header;
  }
  BatchEncoder batch(reading.segment.file, reading.position, reading.position);
  batch.add_ending(reading.spare->file);
  if (batch.end() > reading.segment.limit())
    return failure(std::errc::bad_message, disk.name() + " has no space to record that the log goes on");
  if (auto written = disk.write(reading.position - reading.segment.start, batch.pieces()); !written)
    return written;
  if (auto synced = disk.sync(); !synced) return synced;
  reading.map->end_segment(batch.end());
  reading.opening = reading.map->open_segment(*reading.spare);
  reading.segment = *reading.spare;
  return {};
}

}  // namespace

Result<void> sync_copies(Folder& folder, const std::vector<ListedSegment>& segments) {
  const auto checkpoints = list_checkpoints(folder);
  if (!checkpoints) return std::unexpected(checkpoints.error());
  for (const ListedSegment& segment : segments) {
    if (auto synced = sync_file(folder, segment_name(segment.header.number)); !synced) return synced;
  }
  for (const Index checkpoint : *checkpoints) {
    if (auto synced = sync_file(folder, checkpoint_name(checkpoint)); !synced) return synced;
  }
  return {};
}

Result<void> begin_doubt(Folder& folder, LogReading reading, FileId file) {
  const auto disk = folder.open(segment_name(reading.segment.number));
  if (!disk) return std::unexpected(disk.error());
  if (auto settled = settle_end(folder, **disk, reading); !settled) return settled;
  if (!reading.opening) {
    if (auto ended = end_segment(folder, **disk, reading, file); !ended) return ended;
  }
  Opening opening = *reading.opening;
  opening.lost = replication::beyond_every_log;
  // It takes the place of one in which nothing was written yet.
  BatchEncoder batch(reading.segment.file, reading.segment.records_start(), reading.segment.records_start());
  batch.add_opening(opening);
  const auto made = make_segment(folder, reading.segment, batch.pieces());
  return made ? Result<void>() : std::unexpected(made.error());
}

}  // namespace bellwether::storage
